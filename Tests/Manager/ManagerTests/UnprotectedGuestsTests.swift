import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Unprotected guests return with their host after a fence")
struct UnprotectedGuestsTests {
    private let now = MonotonicInstant(nanoseconds: 0)

    private func domains(running: Bool) -> [String: KnownDomain] {
        Dictionary(
            uniqueKeysWithValues: ["a", "b"].map { uuid in
                var domain = KnownDomain(name: uuid, uuid: uuid, memoryMiB: 1)
                domain.isRunning = running
                return (uuid, domain)
            }
        )
    }

    @Test("a guest that the fence has just killed is not forgotten; a protected one is never listed")
    func memory() {
        var (guests, vm) = (UnprotectedGuests(), VMEntry(name: "b", memoryMiB: 1, definitionHash: ""))
        vm.spec.priority = .restart
        #expect(guests.update(domains(running: true), vms: ["b": vm], now: now) == ["a"])
        #expect(guests.update(domains(running: false), vms: ["b": vm], now: now + .seconds(600)) == ["a"])
        #expect(!guests.isIdle)
        #expect(guests.update(domains(running: false), vms: ["b": vm], now: now + .seconds(606)) == nil)
        #expect(guests.isIdle)
    }

    @Test("each starts once, and not while it may run on another host")
    func restart() {
        var (guests, started) = (UnprotectedGuests(), [String]())
        guests.fenceKilled(["a", "b"], now: now)
        for (elsewhere, expected) in [(nil, []), (["b"], ["a"]), ([], ["a"])] as [(Set<String>?, [String])] {
            guests.restart(domains(running: false), vms: [:], own: 0, elsewhere: { elsewhere }, now: now) {
                started.append($0)
                return true
            }
            #expect(started == expected)
        }
    }
}
