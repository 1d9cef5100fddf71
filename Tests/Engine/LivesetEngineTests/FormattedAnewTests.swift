import LivesetEngine
import PoolModel
import Testing

@Suite("A host that holds a number which its statefile never heard of [INC-1]")
struct FormattedAnewTests {
    /// What the host is called in the end, after `seconds` on a statefile as *format* writes it.
    private func number(after seconds: Int, guestsRun: Bool) -> IncarnationNumber {
        let boot = BootID(0xB007)
        let held = PersistedIncarnation(boot: boot, number: IncarnationNumber(7), mark: .held)
        let start = EngineStart(boot: boot, nonce: RunNonce(0x4E), persisted: held)
        var lone = LoneEngine(start, at: MonotonicInstant(nanoseconds: 100_000_000_000), guestsRun: guestsRun)
        lone.run(for: .seconds(Double(seconds)))
        return lone.number
    }

    @Test("it takes the next one once no watchdog can be left that was armed under the old one")
    func takesAnother() {
        #expect(number(after: 11, guestsRun: false) == IncarnationNumber(7))
        #expect(number(after: 14, guestsRun: false) == IncarnationNumber(8))
    }

    @Test("it keeps it while VMs run")
    func keepsItWithGuests() {
        #expect(number(after: 60, guestsRun: true) == IncarnationNumber(7))
    }
}
