import DaemonAPI
import DaemonRules
import ManagerAPI
import ManagerCore
import NodeRuntime
import PoolModel

/// The server of the guests' disks, as one manager reaches it.
///
/// It behaves like an NFSv4.1 server: it knows hosts by name, and drops all locks of a name at once. It takes
/// up to a second, and refuses some requests, but never two in a row.
final class SimulatedDiskServer: ShutOutPort {
    private unowned let world: World
    private unowned let host: SimulatedHost
    private var pending: [(shutOut: ShutOut, dueAt: Int64)] = []
    private var hasJustRefused = false

    init(of host: SimulatedHost, in world: World) { (self.host, self.world) = (host, world) }

    func begin(_ shutOut: ShutOut) {
        let life = shutOut.life
        if world.oracle.views[Int(life.removedIn)]?.entries[HostIndex(life.row)].standing == .member {
            world.broken(
                "ACT-4",
                "\(host.index) asks storage to shut out host \(life.row), which is a member"
            )
        }
        pending.append((shutOut, world.time + world.managerRandom.span(.zero, .seconds(1)).nanoseconds))
        world.wakeManagers()
    }

    func takeAnswers() -> [(shutOut: ShutOut, answer: ShutOutAnswer)] {
        let due = pending.filter { $0.dueAt <= world.time }
        pending.removeAll { $0.dueAt <= world.time }
        return due.map { ($0.shutOut, carryOut($0.shutOut.life)) }
    }

    private func carryOut(_ life: FailedLife) -> ShutOutAnswer {
        hasJustRefused = world.managerRandom.oneIn(5) && !hasJustRefused
        guard !hasJustRefused else { return .failed("the server is busy") }
        guard let run = host.run,
            IncarnationsReport(run.engineLoop.status(), hosts: world.hostNames).mayShutOut(life, at: host.now)
        else { return .failed("it is no longer due") }
        for machine in world.hosts + world.clones where machine.index.row == life.row {
            if machine.hypervisor?.running.contains(where: { $0.guest.incarnation.rawValue > life.number })
                == true
            {
                world.broken("ACT-4", "a later life of host \(life.row) loses its disks")
            }
            machine.hypervisor?.loseLocks()
        }
        world.dropStaleLocks(of: life.row)
        return .confirmed(milliseconds: 1)
    }
}

extension World {
    func startsEarly(_ vm: String) -> Bool {
        settings.hosts.guestsStartEarly
            && vmNames.firstIndex(of: vm).map { $0 < vmNames.count * 2 / 3 } == true
    }

    func fence(of host: SimulatedHost) -> DiskFence {
        .nfs(server: "nas", port: 2049, client: hostNames[host.index.row], minorVersion: 1)
    }

    /// The copies of a VM that run on other machines.
    func copies(of vm: Int, besides host: SimulatedHost) -> [(SimulatedHost, SimulatedHypervisor.Domain)] {
        (hosts + clones).filter { $0 !== host && $0.guests & (1 << UInt64(vm)) != 0 }.flatMap { other in
            (other.hypervisor?.running ?? []).filter { $0.vm == vm }.map { (other, $0) }
        }
    }

    /// Whether the disk's lock refuses a start.
    ///
    /// The pool relies on the lock only against a host that opens the disk anew after it was shut out.
    /// In every other case the lock is left out, so that it hides no bug.
    func isLocked(_ order: GuestSpec, for host: SimulatedHost) -> Bool {
        guard let vm = vmNames.firstIndex(of: order.name) else { return false }
        if hasStaleLock(vm) { return true }
        return copies(of: vm, besides: host).contains { other, copy in
            let isReopened = order.hasLinksDown && other.hypervisor?.locksLostAt != nil
            return !copy.isShutOut
                && (isReopened || copy.guest.hasLinksDown && host.hypervisor?.locksLostAt != nil)
        }
    }

    /// How many guests wait for their links.
    package var earlyGuestCount: Int {
        hosts.compactMap(\.hypervisor).flatMap(\.running).count { $0.guest.hasLinksDown }
    }
}
