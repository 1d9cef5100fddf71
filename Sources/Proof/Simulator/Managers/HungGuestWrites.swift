import LivesetEngine
import ManagerAPI
import PoolModel

/// Writes of guests that hang in a host's kernel; they outlive their emulators, but not the boot.
struct HungGuestWrites {
    /// Where each VM's write hangs.
    fileprivate(set) var places: [Int: LateWriteRisk] = [:]
    /// The guests that have ended, and that the driver still lists.
    fileprivate var held: [(vm: Int, guest: Guest, end: GuestEnd)] = []
    /// A guest of this boot has ended without proof that its writes are over, so the manager may reset the
    /// host.
    private(set) var excusesReset = false

    var guests: [Guest] { held.map(\.guest) }

    /// The verdict of the shipped rule on what the kernel shows.
    func risk(of vm: Int, _ mutation: Mutation) -> LateWriteRisk? {
        var (routes, evidence) = (WriteRoutes(), WriteEvidence())
        (routes.paths, routes.usesSockets) = (["disk"], true)
        evidence.areThreadsGone = places[vm] != .thread
        evidence.haveDisksAnswered = places[vm] != .storage
        evidence.areSocketsEmpty = places[vm] != .socket
        return evidence.risk(on: routes, mutation)
    }

    /// Takes an end that cannot be reported yet, and returns whether it did.
    mutating func holds(_ end: GuestEnd, of domain: SimulatedHypervisor.Domain, _ mutation: Mutation) -> Bool
    {
        // An emulator sends or saves its guest only after the last write.
        if end.cause == .migratedOut || end.cause == .saved { places[domain.vm] = nil }
        guard places[domain.vm] != nil, let risk = risk(of: domain.vm, mutation) else { return false }
        var guest = domain.guest
        (guest.state, guest.lateWrites, excusesReset) = (.stopping, risk, true)
        held.append((domain.vm, guest, end))
        return true
    }

    /// The ends whose writes have arrived.
    mutating func consumeProved() -> [GuestEnd] {
        guard !held.isEmpty else { return [] }
        let proved = held.filter { places[$0.vm] == nil }
        held = held.filter { places[$0.vm] != nil }
        return proved.map(\.end)
    }
}

extension World {
    /// The next write of the host's first running VM hangs; returns that VM's name.
    @discardableResult
    func hangGuestWrite(on host: SimulatedHost) -> String? {
        guard let domain = host.hypervisor?.running.first(where: { $0.guest.state == .running }) else {
            return nil
        }
        let places: [LateWriteRisk] = [.thread, .storage, .socket]
        host.hypervisor?.hung.places[domain.vm] = places[managerRandom.below(places.count)]
        return domain.guest.name
    }

    package func hasRunningVMs(_ row: Int) -> Bool { hosts[row].guests != 0 }

    func completeGuestWrites(on host: SimulatedHost) { host.hypervisor?.hung.places = [:] }

    /// Whether the daemon can prove that the guests which it stops leave no write ([WRITE-3]).
    func provesWritesOver(_ host: SimulatedHost) -> Bool {
        let mutation = host.settings.mutation
        guard let hung = host.hypervisor?.hung, !mutation.tombstoneWithoutProof else { return true }
        return hung.places.keys.allSatisfy { hung.risk(of: $0, mutation) == nil }
    }

    /// No VM begins to run while a write of an earlier run can still arrive.
    func checkHungWrites(before domain: SimulatedHypervisor.Domain, on host: SimulatedHost) {
        for other in hosts + clones
        where other.hypervisor?.hung.places[domain.vm] != nil && (other === host || !isHeldBack(other)) {
            broken(
                "LATE-WRITE",
                "\(domain.guest.name) starts on \(host.index), and an older write still hangs on \(other.index)"
            )
        }
    }
}
