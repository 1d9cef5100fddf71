import ArgumentParser
import Control
import DaemonAPI
import Glibc
import ManagerAPI

/// `holdfast feed`: the stream from which the Cockpit page draws.
struct Feed: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Print the state of the pool as lines of JSON until interrupted, for the Cockpit page.",
        discussion: """
            Each line is an object with one key, and replaces the earlier line with that key. The feed \
            'status' prints the key status twice a second. The feed 'pool' prints vms, promise, hosts, \
            events, rules, sequence and overview when they change. There are two, so that a slow manager cannot delay \
            the status. The format belongs to the page and may change with it.

            EXAMPLE: holdfast feed status
            """,
        shouldDisplay: false
    )

    enum Kind: String, ExpressibleByArgument, CaseIterable {
        case status
        case pool
    }

    @Argument(help: "status or pool.")
    var kind: Kind

    @Flag(help: "This changes nothing; the output is always JSON.")
    var json = false

    @OptionGroup var connection: Connection

    private struct StatusLine: Encodable {
        var report: StatusReport?
        /// Why there is no report.
        var error: String?
    }

    /// The page shows this many events.
    private static let eventLimit = 300

    func run() throws {
        switch kind {
        case .status: try feedStatus()
        case .pool: feedPool()
        }
    }

    private func feedStatus() throws(CommandFailure) {
        let client = connection.client(of: .daemon)
        repeat {
            do throws(CommandFailure) {
                send("status", StatusLine(report: try client.ask(.daemon, StatusCommand())))
            } catch {
                guard error.status != .forbidden else { throw error }
                send("status", StatusLine(error: error.message))
            }
        } while pause(milliseconds: 500)
    }

    private func feedPool() {
        var poller = PoolPoller(connection)
        var sent = PoolPicture()
        send(
            "vmSettings",
            VMSpec.table.map {
                ["key": $0.key, "help": $0.help, "syntax": $0.syntax, "default": $0.text(VMSpec())]
            }
        )
        func sendNews(_ picture: PoolPicture) {
            if picture.vms != sent.vms { send("vms", picture.vms) }
            if picture.promise != sent.promise { send("promise", picture.promise) }
            if picture.hosts != sent.hosts { send("hosts", picture.hosts) }
            if picture.events != sent.events { send("events", Array(picture.events.suffix(Self.eventLimit))) }
            sent = picture
        }
        let daemon = connection.client(of: .daemon)
        let manager = connection.client(of: .manager)
        var overview: Overview?
        var (rules, sequence) = (RuleListReport?.none, SequenceCommand.Report?.none)
        repeat {
            poller.refreshManager()
            poller.refreshLists(changed: sendNews)
            poller.refreshEvents()
            sendNews(poller.picture)
            let present = (try? daemon.call(StatusCommand())).map { Overview($0, poller.picture) }
            if present != overview { send("overview", present) }
            overview = present
            guard poller.picture.managerAnswers else { continue }
            if let fresh = try? manager.call(RuleListCommand()), exchange(&rules, with: fresh) != fresh {
                send("rules", fresh)
            }
            if let fresh = try? manager.call(SequenceCommand()).last,
                exchange(&sequence, with: fresh) != fresh
            {
                send("sequence", fresh)
            }
        } while pause(milliseconds: 1000)
    }

    private func send(_ key: String, _ value: some Encodable) {
        guard let line = try? Output.json([key: value], isOneLine: true) else { return }
        print(line)
        fflush(nil)
    }

    /// Waits, and returns whether somebody still reads.
    private func pause(milliseconds: UInt32) -> Bool {
        usleep(milliseconds * 1000)
        return StandardOutput.hasReader
    }
}
