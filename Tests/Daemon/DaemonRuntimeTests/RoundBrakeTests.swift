import PoolModel
import Testing

@testable import DaemonRuntime

struct RoundBrakeTests {
    private var brake = RoundBrake(spacing: .milliseconds(200))
    private var now = MonotonicInstant(nanoseconds: 0)

    /// The time that rounds of this length take, if each is wanted at once.
    private mutating func run(_ count: Int, each length: TimeSpan) -> TimeSpan {
        let start = now
        for _ in 0..<count { now = brake.pause(afterRoundFrom: now, to: now + length) ?? now + length }
        return now - start
    }

    @Test mutating func aSlowRoundDoesNotReleaseTheBrake() {
        _ = run(60, each: .milliseconds(20))
        let lengths = [run(1, each: .milliseconds(300)), run(10, each: .milliseconds(20))]
        #expect(lengths == [.milliseconds(300), .seconds(2)])
    }

    @Test mutating func aBallotAfterARestIsNotDelayed() {
        _ = run(60, each: .milliseconds(20))
        now = now + .milliseconds(50)
        let length = run(10, each: .milliseconds(20))
        #expect(length == .milliseconds(200))
    }
}
