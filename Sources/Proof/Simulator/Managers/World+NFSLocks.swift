import DaemonAPI
import DaemonRules
import LivesetEngine
import ManagerAPI
import ManagerCore
import NodeRuntime
import PoolModel

/// The locks that a dead host leaves on an NFSv4.1 server, and their release by the master.
///
/// Only a dead host's lock refuses a start. A living host's lock could hide a VM that runs twice.
extension World {
    private static let nfsLease = TimeSpan.seconds(90)

    func mounts(of host: SimulatedHost) -> [NFSMount]? {
        guard settings.hosts.hasNFSLocks else { return nil }
        var mount = NFSMount(directory: "/disks", server: "nas", version: "4.1")
        mount.client = hostNames[host.index.row]
        return [mount]
    }

    /// Called when a host dies with its guests.
    func leaveLocks(of host: SimulatedHost) {
        (host.hypervisor?.running ?? []).forEach(leaveWatcher)
        // A clone never boots again, so its locks could outlast the time that a repaired pool is given.
        guard settings.hosts.hasNFSLocks, host.place < hosts.count else { return }
        for domain in host.hypervisor?.running ?? [] where domain.guest.state != .incoming {
            fencing.staleLocks[domain.vm] = (host.index.row, time + World.nfsLease.nanoseconds)
        }
    }

    /// Whether a dead host's lock refuses a start.
    ///
    /// The lock of a running copy is left out, so that it hides no bug.
    func isLocked(_ order: GuestSpec) -> Bool { vmNames.firstIndex(of: order.name).map(hasStaleLock) == true }

    /// Drops a host's stale locks, as the server does when a client of that name mounts again.
    func dropStaleLocks(of row: Int) {
        fencing.staleLocks = fencing.staleLocks.filter { $0.value.row != row }
    }

    func hasStaleLock(_ vm: Int) -> Bool { fencing.staleLocks[vm]?.until ?? 0 > time }

    /// The last step of a take-over; returns what went wrong.
    func takeOver(_ target: LockReleaseDecider.Target, by host: SimulatedHost, reports: [Int: ManagerReport])
        -> String?
    {
        guard !managerRandom.oneIn(5) else {
            account.busyAnswers[target, default: 0] += 1
            // After the last try, the VMs wait for the lease, as the alert says.
            let isLast = account.busyAnswers[target] == LockReleaseDecider.attempts
            postponeForecastForLocks(by: isLast ? World.nfsLease : .zero)
            return "the server is busy"
        }
        if case .ceph(let clients) = target.client {
            blocklist(clients.addresses, by: host)
            return nil
        }
        guard case .nfs(let client) = target.client, let run = host.run,
            let row = hostNames.firstIndex(of: client.name),
            target.isDue(
                IncarnationsReport(run.engineLoop.status(), hosts: hostNames),
                reports,
                now: host.now
            )
        else { return "it is no longer due" }
        mark(.lockRelease)
        postponeForecastForLocks()
        for machine in hosts + clones where machine.index.row == row && !oracle.claimedDead[row] {
            guard machine.hypervisor?.running.isEmpty == false, !isHeldBack(machine) else { continue }
            broken("LOCKS", "\(host.index) takes the disks away from the guests that run on host \(row)")
        }
        dropStaleLocks(of: row)
        return nil
    }
}
