import PoolModel
import Testing

@testable import LivesetEngine

@Suite("Fence reason")
struct FenceReasonTests {
    private static func words(bootedAt: Int64, after seconds: Double) -> String {
        var start = EngineStart(boot: BootID(5), nonce: RunNonce(6), persisted: nil)
        start.bootedAtWallSeconds = bootedAt
        let booted = MonotonicInstant(nanoseconds: 0)
        var engine = Engine(
            settings: EngineSettings(
                own: HostIndex(1),
                hostCount: 3,
                timing: Timing(.fast),
                largestD: .seconds(12)
            ),
            start: start,
            now: booted
        )
        var orders = Orders(own: HostIndex(1))
        engine.beginFence(.operatorRequest, now: booted + .seconds(seconds), into: &orders)
        return engine.fenceReason.text
    }

    @Test(
        "they tell the time of day",
        arguments: [
            (1_797_559_400, 61.9, "2026-12-18T02:04:21Z"), (1_709_164_799, 1.0, "2024-02-29T00:00:00Z"),
            (1_772_323_199, 0.5, "2026-02-28T23:59:59Z"), (1_772_323_199, 1.0, "2026-03-01T00:00:00Z"),
        ]
    )
    func time(bootedAt: Int64, after: Double, expected: String) {
        let words = Self.words(bootedAt: bootedAt, after: after)
        #expect(words.hasPrefix("fenced itself at \(expected): the operator asked for it; epoch "))
    }

    @Test("a host that does not know the time reports none")
    func noTime() {
        #expect(
            Self.words(bootedAt: 0, after: 5).hasPrefix("fenced itself: the operator asked for it; epoch ")
        )
    }
}
