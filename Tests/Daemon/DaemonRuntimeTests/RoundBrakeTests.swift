import PoolModel
import Testing

@testable import DaemonRuntime

struct RoundBrakeTests {
    private var brake = RoundBrake(ioDeadline: .seconds(1))
    private var now = MonotonicInstant(nanoseconds: 0)

    /// The time that rounds of this length take, if each is wanted at once.
    private mutating func run(_ count: Int, each length: TimeSpan, hasRead: Bool = false) -> TimeSpan {
        let start = now
        for _ in 0..<count {
            now = brake.pause(afterRoundFrom: now, to: now + length, hasRead: hasRead) ?? now + length
        }
        return now - start
    }

    @Test mutating func aSlowRoundDoesNotReleaseTheBrake() {
        _ = run(60, each: .milliseconds(20))
        let lengths = [run(1, each: .milliseconds(700)), run(10, each: .milliseconds(20))]
        #expect(lengths == [.milliseconds(700), .seconds(5)])
    }

    @Test mutating func aBallotAfterARestIsNotDelayed() {
        _ = run(60, each: .milliseconds(20))
        let first = run(1, each: .milliseconds(20), hasRead: true)
        now = now + .milliseconds(150)
        let length = run(10, each: .milliseconds(20), hasRead: true)
        #expect(first == .milliseconds(100) && length == .milliseconds(200))
    }
}
