import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The restart ledger")
struct LedgerTests {
    private func add(_ kind: LedgerKind, _ vm: String, to ledger: inout Ledger) {
        ledger.add(kind, vm: vm, host: 0, text: "\(ledger.count)", wallSeconds: 0)
    }

    @Test("a host lost with many VMs leaves an explanation for each of them")
    func manyVMs() {
        var ledger = Ledger()
        let vms = (0..<100).map { "vm\($0)" }
        for kind in [LedgerKind.hostLost, .ordered, .running] {
            for vm in vms { add(kind, vm, to: &ledger) }
        }
        for vm in vms {
            let kinds = ledger.entries.filter { $0.vm == vm }.map(\.kind)
            #expect(kinds == [.hostLost, .ordered, .running], "\(vm)")
        }
        #expect(ledger.entries.map(\.number) == ledger.entries.map(\.number).sorted())
    }

    @Test("a VM that starts and ends for ever does not push out the others, nor does the ledger grow")
    func oneVM() {
        var ledger = Ledger()
        add(.running, "quiet", to: &ledger)
        for _ in 0..<1000 {
            add(.ordered, "loops", to: &ledger)
            add(.ended, "loops", to: &ledger)
        }
        #expect(ledger.entries.first?.vm == "quiet")
        #expect(ledger.entries.count == Ledger.newestCount + 1)
        #expect(ledger.count == 2001)
        for index in 0..<2000 { add(.running, "vm\(index)", to: &ledger) }
        #expect(ledger.entries.count == Ledger.limit)
    }
}
