import PoolModel
import Testing

@testable import DaemonRuntime

struct IdlePaceTests {
    /// A heartbeat is shown as late at twice its interval, and the age of the status counts too.
    @Test(arguments: [TimeSpan.milliseconds(666), .seconds(2), .seconds(4)])
    func aPunctualHeartbeatNeverSeemsLate(interval: TimeSpan) {
        var timing = Timing(.standard)
        timing.heartbeatInterval = interval
        #expect(IdlePace.of(timing, isBelowXAPI: true).status + timing.tickInterval < interval)
    }
}
