import Control
import DaemonAPI
import FoundationEssentials
import Glibc
import LinuxPlatform
import PoolModel

/// Runs `status --watch` on a terminal.
struct FullScreen {
    let connection: Connection
    let ink: Ink
    /// Seconds between refreshes.
    let interval: Double
    let isVerbose: Bool

    static var isPossible: Bool {
        isatty(STDOUT_FILENO) == 1 && ProcessInfo.processInfo.environment["TERM"] != "dumb"
    }

    /// Returns when a key or a signal ends the view.
    func run() throws {
        var connection = connection
        // Keys wait while a call does.
        connection.timeout = min(connection.timeout, 2)
        let daemon = connection.client(of: .daemon)
        let signals = try StopSignals()
        let screen = TerminalScreen()
        var (watch, frame) = (PoolWatch(connection), ScreenFrame())
        while true {
            let answer: Result<StatusReport, CommandFailure>
            do throws(CommandFailure) {
                let report = try daemon.ask(.daemon, StatusCommand())
                if report.isUnderXAPI != true { watch.refreshManager() }
                watch.refreshLists()
                watch.refreshEvents()
                answer = .success(report)
            } catch {
                guard error.status != .forbidden, error.status != .badData else { throw error }
                answer = .failure(error)
            }
            let now = TimeText.instant(wallMilliseconds: Int64(Date().timeIntervalSince1970 * 1000))
            let clock = now.dropFirst(11).prefix(8) + " UTC"
            let next = BootClock().now() + .milliseconds(Int(interval * 1000))
            var page = (title: "", body: [String](), columns: 0)
            repeat {
                let size = screen.size
                if size.columns != page.columns { page = text(answer, watch.picture, size.columns) }
                screen.write(
                    frame.draw(title: page.title, body: page.body, clock: String(clock), size: size, ink)
                )
                guard let keys = screen.keys(waitingMilliseconds: 100), frame.take(keys: keys),
                    signals.next() == nil
                else { return }
            } while BootClock().now() < next
        }
    }

    private func text(_ answer: Result<StatusReport, CommandFailure>, _ pool: PoolPicture, _ columns: Int)
        -> (title: String, body: [String], columns: Int)
    {
        switch answer {
        case .success(let report):
            let text = WatchText(report: report, pool: pool, ink: ink, width: columns)
            guard isVerbose else {
                return (ink.strong("Holdfast on \(report.host)"), text.first.lines, columns)
            }
            return (text.title, text.lines, columns)
        case .failure(let failure):
            return (
                ink.strong("Holdfast"), ScreenLine.wrap(failure.message, to: columns).map(ink.bad), columns
            )
        }
    }
}
