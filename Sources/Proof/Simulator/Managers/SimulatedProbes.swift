import DaemonAPI
import ManagerAPI
import ManagerCore
import PoolModel

/// Runs the shipped `ProbeSchedule` over a fake storage, on which each VM has its own server.
final class SimulatedProbes {
    private unowned let host: SimulatedHost
    private var schedule = ProbeSchedule<String, DiskFault>()
    private var places: Set<String> = []
    private var watched: Set<String> = []
    /// The probes of each lane that have not ended.
    private var running: [String: [String]] = [:]

    init(of host: SimulatedHost) { self.host = host }

    func passages(of wanted: Set<String>) -> [String: GatePassage] {
        Dictionary(uniqueKeysWithValues: wanted.map { ($0, host.gate?.passage ?? .passes) })
    }

    /// A probe ends at the next call, unless its server hangs.
    func missing(of wanted: Set<String>, inUse: Set<String>, now: MonotonicInstant) -> MissingStorages {
        if exchange(&places, with: wanted) != wanted {
            schedule.track(Dictionary(wanted.map { ($0, String($0.prefix { $0 != "/" })) }) { $1 }, now: now)
        }
        if exchange(&watched, with: inUse) != inUse {
            for place in inUse { schedule.advance(place, to: now) }
        }
        for (lane, batch) in running where host.hypervisor?.hungServers.contains(lane) != true {
            for place in batch {
                schedule.end(
                    place,
                    in: lane,
                    finding: nil,
                    pause: DiskFault.pause(after: nil, isSample: inUse.contains(place)),
                    now: now
                )
            }
            running[lane] = nil
        }
        for lane in schedule.dueLanes(now: now) {
            running[lane] = schedule.begin(in: lane, slack: .seconds(1), now: now)
        }
        return MissingStorages(schedule, now: now)
    }
}

extension World {
    /// The server of one VM's disks stops answering a host, or answers again.
    package func setDiskServer(of vm: Int, on row: Int, hangs: Bool) {
        if hangs {
            hosts[row].hypervisor?.hungServers.insert(vmNames[vm])
        } else {
            hosts[row].hypervisor?.hungServers.remove(vmNames[vm])
        }
        trackOutages(.diskLost)
        wakeManagers()
    }

    /// The rows of the hosts that run a VM.
    package func places(ofVM vm: Int) -> [Int] {
        hosts.filter { $0.guests & (1 << UInt64(vm)) != 0 }.map(\.index.row)
    }

    /// The disks that a host's last report calls missing.
    package func missingDisks(on row: Int) -> [String] {
        hosts[row].manager?.loop.publishedView.reports[row]?.facts?.gaps?.storages ?? []
    }
}
