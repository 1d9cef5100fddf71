import PoolModel
import Testing

@testable import Hypervisors

@Suite("A start that takes long")
struct StartProgressTests {
    private func instant(_ seconds: Double) -> MonotonicInstant {
        MonotonicInstant(nanoseconds: 0) + .seconds(seconds)
    }

    @Test("reads of its disks and new memory are progress; the few bytes of an idle emulator are not")
    func progress() {
        var start = StartProgress(now: instant(0))
        start.record(bytes: 1 << 20, pages: 100, now: instant(6))
        start.record(bytes: 2 << 20, pages: 100, now: instant(8))
        #expect(start.at == instant(8) && start.work == .disks)
        start.record(bytes: 2 << 20, pages: 200, now: instant(10))
        #expect(start.at == instant(10) && start.work == .memory)
        for step in 1...100 {
            start.record(bytes: (2 << 20) + 64 * step, pages: 200 - step % 2, now: instant(10 + Double(step)))
        }
        #expect(start.at == instant(10))
    }
}
