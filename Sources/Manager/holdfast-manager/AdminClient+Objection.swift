import Control
import DaemonAPI

extension AdminClient {
    /// Asks the daemon just before storage drops a host.
    ///
    /// Returns why it must not; nil if `isDue` agrees.
    func objection(unless isDue: (IncarnationsReport) -> Bool) -> String? {
        guard let lives = try? call(LivesCommand()) else { return "the daemon does not answer" }
        return isDue(lives) ? nil : "the host is back, or this host is no longer master"
    }
}
