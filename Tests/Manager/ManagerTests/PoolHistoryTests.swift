import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The restart history")
struct PoolHistoryTests {
    private func add(_ kind: HistoryEntryKind, _ vm: String, to history: inout PoolHistory) {
        history.add(kind, vm: vm, host: 0, text: "\(history.count)", wallSeconds: 0)
    }

    @Test("a host lost with many VMs leaves an explanation for each of them")
    func manyVMs() {
        var history = PoolHistory()
        let vms = (0..<100).map { "vm\($0)" }
        for kind in [HistoryEntryKind.hostLost, .ordered, .running] {
            for vm in vms { add(kind, vm, to: &history) }
        }
        for vm in vms {
            let kinds = history.entries.filter { $0.vm == vm }.map(\.kind)
            #expect(kinds == [.hostLost, .ordered, .running], "\(vm)")
        }
        #expect(history.entries.map(\.number) == history.entries.map(\.number).sorted())
    }

    @Test("a VM that starts and ends for ever does not push out the others, nor does the history grow")
    func oneVM() {
        var history = PoolHistory()
        add(.running, "quiet", to: &history)
        for _ in 0..<1000 {
            add(.ordered, "loops", to: &history)
            add(.ended, "loops", to: &history)
        }
        #expect(history.entries.first?.vm == "quiet")
        #expect(history.entries.count == PoolHistory.newestCount + 1)
        #expect(history.count == 2001)
        for index in 0..<2000 { add(.running, "vm\(index)", to: &history) }
        #expect(history.entries.count == PoolHistory.limit)
    }
}
