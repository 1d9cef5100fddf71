import ArgumentParser
import ClusterStack
import DaemonConfig
import Dom0
import LinuxPlatform
import MessageAuthentication

/// `holdfastd`: heartbeats, statefile rounds, liveset, fencing, master election.
@main
struct Holdfastd: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfastd",
        abstract:
            "Guard this host: agree with the other hosts on who is alive, and fence this host when necessary.",
        discussion: """
            Exit status: 0 stopped cleanly, or --check-config found nothing wrong; 3 --check-config: the file \
            is valid but does not match this host or the pool; 69 another daemon runs on this host; 70 or 71 \
            the system refused something; 73 a directory cannot be created; 78 the configuration is wrong.
            """,
        version: HoldfastVersion.text
    )

    @OptionGroup var options: DaemonOptions

    func run() throws {
        if options.feedWatchdog {
            try WatchdogFeeding.run()
            return
        }
        if let reply = options.xapi.map(StackTool.run) {
            if !reply.text.isEmpty { StandardError.write("holdfastd: \(reply.text)\n") }
            throw ExitCode(Int32(reply.code.rawValue))
        }
        let settings: DaemonSettings
        let keys: LiveKeys
        do throws(ConfigError) {
            let found = try DaemonSettings(contentsOf: options.config, mayLackPool: !options.checkConfig)
            settings = try PoolCatchUp.completing(found)
            keys = LiveKeys(try settings.keys())
        } catch {
            try end(.configuration, error.description)
        }
        if options.checkConfig {
            let status = ConfigCheck.run(settings, keys: keys)
            guard status == .stopped else { throw ExitCode(status.rawValue) }
            return
        }
        let status: ExitStatus
        do throws(StartFailure) {
            status = try Daemon(settings: settings, keys: keys).run()
        } catch {
            try end(error.status, error.description)
        }
        throw ExitCode(status.rawValue)
    }

    private func end(_ status: ExitStatus, _ text: String) throws -> Never {
        StandardError.write("holdfastd: \(text)\n")
        throw ExitCode(status.rawValue)
    }
}
