import ArgumentParser
import Config
import DaemonAPI
import Dom0
import FoundationEssentials
import Glibc
import LinuxPlatform
import PoolChange
import PoolModel
import Statefile

struct SupportBundle: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "support-bundle",
        abstract: "Gather what a maintainer needs from this host into one archive, without secrets.",
        discussion: """
            The archive holds Holdfast's reports, the statefile's slots, the configuration, the journal, the \
            flight recordings and facts about the watchdog, the network and the storage. It holds names and \
            addresses of hosts, and names of VMs. It does not hold the pool's key, CHAP secrets, the settings \
            of alerts and fence agents, or the definitions of VMs. It also works while the daemon is down. \
            Run it on every host.

            EXAMPLE: holdfast support-bundle
            EXAMPLE: holdfast support-bundle --output /tmp/lab1.tar.gz --days 30
            """
    )

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("The archive. (default: holdfast-support-TIME.tar.gz)", valueName: "file"),
        completion: .file()
    )
    var output: String?

    @Option(help: ArgumentHelp("Write the files into this new directory, and no archive.", valueName: "dir"))
    var directory: String?

    @Option(
        name: .customLong("config"),
        help: ArgumentHelp(
            "The configuration of this host. (default: \(DaemonSettings.defaultFile), or XAPI's xhad.conf)",
            valueName: "file"
        ),
        completion: .file()
    )
    var namedConfig: String?

    private var config: String {
        let isUnderXAPI =
            !SmallFile.exists(DaemonSettings.defaultFile) && SmallFile.exists(Dom0.configuration)
        return namedConfig ?? (isUnderXAPI ? Dom0.configuration : DaemonSettings.defaultFile)
    }

    @Option(help: "How many days of the journal to include, 1 to 365.")
    var days = 7

    @Flag(help: "Only save the daemon's flight recording, and print its path.")
    var flight = false

    @OptionGroup var connection: Connection
    @OptionGroup var form: Output

    struct Outcome: Codable {
        var path: String
        var contents: [String]
    }

    func validate() throws {
        guard [output != nil, directory != nil, flight].count(where: { $0 }) < 2 else {
            throw ValidationError("--output, --directory and --flight exclude each other")
        }
        guard (1...365).contains(days) else {
            throw ValidationError("--days \(days) is not between 1 and 365")
        }
    }

    func run() throws {
        if flight {
            let saved = try connection.ask(.daemon, FlightSaveCommand())
            return try form.show(saved) { _ in
                "\(saved.path): \((saved.byteCount + 1023) / 1024) KiB, reaches"
                    + " \(TimeText.span(saved.reachMilliseconds)) back"
            }
        }
        let time = TimeText.instant(wallMilliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        let name = "holdfast-support-" + time.prefix(19).filter(\.isNumber)
        let path = directory ?? output ?? "\(name).tar.gz"
        guard !SmallFile.exists(path) else {
            throw CommandFailure(.notWritten, "\(path) exists already; remove it, or choose another name")
        }
        umask(0o077)
        let contents: [String]
        do {
            contents = directory == nil ? try pack(name, into: path) : try gather(into: path)
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            throw CommandFailure(.notWritten, "\(path) cannot be written: \(error)")
        }
        try form.show(Outcome(path: path, contents: contents)) { _ in
            "\(path) is written; its file CONTENTS lists what was gathered and what failed.\n"
                + "It holds names and addresses of hosts, and names of VMs. Look through it before you send it."
        }
    }

    private func pack(_ name: String, into path: String) throws -> [String] {
        guard let tar = Gathering.find("tar") else {
            throw CommandFailure(.missing, "tar is not installed; install it, or use --directory")
        }
        let scratch = OwnProcess.temporaryDirectory + "/holdfast-\(UUID())"
        try Directory.makeNew(scratch, permissions: 0o700)
        defer { try? Directory.remove(scratch) }
        // An exclusive create does not follow a link that somebody has put in the archive's place.
        let archive = try Descriptor.open(path, [.write, .create, .exclusive])
        do {
            let contents = try gather(into: "\(scratch)/\(name)")
            let words = ["-czf", "-", "-C", scratch, name]
            if let failure = Gathering.run(tar, words, output: archive.number, timeout: .seconds(300)) {
                throw CommandFailure(
                    .notWritten,
                    "\(path) cannot be written: tar: \(failure); is the disk full?"
                )
            }
            return contents
        } catch {
            try? SmallFile.remove(path)
            throw error
        }
    }

    private func gather(into directory: String) throws -> [String] {
        try Directory.makeNew(directory, permissions: 0o700)
        func text(_ path: String?) -> String? {
            path.flatMap { try? SmallFile.read($0, limit: 1 << 20) }.map {
                String(decoding: $0, as: UTF8.self)
            }
        }
        // The configuration may be the problem, so it is not required to be valid.
        let settings = try? DaemonSettings(contentsOf: config)
        let isUnderXAPI = settings?.xapi != nil || config == Dom0.configuration
        let tomlFile = isUnderXAPI ? Dom0.extras(beside: config) : config
        let toml = text(tomlFile)
        func path(_ key: String) -> String? { Redaction.path(of: key, in: toml ?? "") }
        var redaction = Redaction()
        let keyFile = settings?.keyFile ?? path("host-key-file") ?? "/etc/holdfast/host.key"
        for case let key? in [text(keyFile), settings?.pool?.keys.current, settings?.pool?.keys.other] {
            redaction.learn(keyFile: key)
        }
        redaction.learn(chapFile: text(settings?.statefile.source.chapFile ?? path("chap-file")) ?? "")
        var bundle = Gathering(directory: directory, redaction: redaction)
        let source = toml == nil ? "\(tomlFile) cannot be read" : "\(tomlFile), without comments and secrets"
        try bundle.keep("holdfast.toml", Array(Redaction.configuration(toml ?? "").utf8), from: source)
        if let pool = settings?.pool {
            let text = Redaction.configuration(pool.settings.toml)
            try bundle.keep("pool.toml", Array(text.utf8), from: "the pool configuration, without secrets")
        }
        try gatherReports(&bundle, hasValidConfiguration: settings != nil)
        try gatherSystem(&bundle)
        if isUnderXAPI {
            try bundle.file("xhad.conf", config)
            let logs = ["", ".1"].map { Dom0.daemonLog + $0 }.filter(SmallFile.exists).reversed()
            try bundle.command("daemon.log", ["grep", "-ah", "holdfast", "/dev/null"] + logs)
        }
        let state = settings?.paths.stateDirectory ?? path("state-directory") ?? "/var/lib/holdfast"
        try bundle.command("state-directory.txt", ["ls", "-lR", "--full-time", state])
        for name in ((try? Directory.names(in: state + "/flight")) ?? []).sorted()
        where name.hasSuffix(".flight") {
            try bundle.file(name, "\(state)/flight/\(name)", isText: false)
        }
        let contents = bundle.contents
        try bundle.keep("CONTENTS", Array((contents.joined(separator: "\n") + "\n").utf8), from: "")
        return contents
    }

    private func gatherReports(_ bundle: inout Gathering, hasValidConfiguration: Bool) throws(SystemError) {
        let own = OwnProgram.running
        let sockets = ["--run-directory", connection.directory, "--timeout", "\(connection.timeout)"]
        try bundle.command("version.txt", [own, "--version"])
        let reports = [
            ("status.txt", "status --verbose"), ("status.json", "status --json"),
            ("events.txt", "events --last 100000"),
            ("hosts.json", "host list --json"), ("vms.json", "vm list --json"),
            ("history.txt", "history --since 366d --steps"),
            ("pool-status.txt", "pool status"), ("pool.json", "pool status --json"),
            ("versions.txt", "pool versions"), ("pool-changes.txt", "history --since 366d"),
            ("flight-save.txt", "support-bundle --flight"),
        ]
        for (name, words) in reports {
            try bundle.command(name, [own] + words.split(separator: " ").map(String.init) + sockets)
        }
        // Skip these commands if the file is invalid, because their complaint would quote its values.
        guard hasValidConfiguration else { return }
        try bundle.command("statefile.json", [own, "statefile", "dump", "--config", config])
        try bundle.command("watchdog.txt", [own, "watchdog", "info", "--config", config])
    }

    private func gatherSystem(_ bundle: inout Gathering) throws(SystemError) {
        let journal = [
            "journalctl", "--no-pager", "--utc", "-o", "short-iso-precise", "--since", "-\(days)d",
        ]
        let commands = [
            ("journal.txt", journal + ["-n", "100000", "-u", "holdfast*"]),
            ("kernel.txt", journal + ["-n", "10000", "-p", "warning", "_TRANSPORT=kernel"]),
            ("boots.txt", ["journalctl", "--no-pager", "--list-boots"]),
            ("units.txt", ["systemctl", "list-units", "--all", "--no-pager", "holdfast*"]),
            ("uname.txt", ["uname", "-a"]), ("clock.txt", ["timedatectl"]),
            ("links.txt", ["ip", "-s", "-d", "address"]), ("routes.txt", ["ip", "route"]),
            ("block-devices.txt", ["lsblk"]), ("multipath.txt", ["multipath", "-l"]),
        ]
        for (name, words) in commands { try bundle.command(name, words) }
        for path in ["/etc/os-release", "/proc/modules", "/proc/meminfo", "/proc/loadavg", "/proc/uptime"] {
            try bundle.file("\(path.split(separator: "/").last ?? "").txt", path)
        }
    }
}
