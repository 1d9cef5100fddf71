import CephAccess
import Glibc
import LinuxPlatform
import PoolModel

extension CephStopQuestion: ServedRequest {
    /// The parts of `ceph osd dump`, `ceph mon dump` and `ceph status` that are used.
    private struct OSDMap: Decodable {
        struct Entry: Decodable {
            let osd: Int
            let up: Int
            let `in`: Int
            let publicAddr: String
        }
        let osds: [Entry]
    }

    private struct MonitorMap: Decodable {
        struct Entry: Decodable {
            let name: String
            let publicAddr: String
        }
        let mons: [Entry]
    }

    private struct Status: Decodable {
        struct Groups: Decodable { let pgsByState: [State]? }
        struct State: Decodable { let stateName: String }
        let quorumNames: [String]
        let pgmap: Groups
    }

    func answer(over ceph: CephConnection) throws(CephError) -> Answer {
        let (own, status) = (try OwnPorts.read(), try ceph.ask("status", as: Status.self))
        let osds = try ceph.ask("osd dump", as: OSDMap.self).osds.filter { $0.up == 1 || $0.in == 1 }
        var answer = Answer()
        answer.monitors = try ceph.ask("mon dump", as: MonitorMap.self).mons.map {
            Daemon(
                "mon.\($0.name)",
                isLocal: own.has($0.publicAddr),
                isUp: status.quorumNames.contains($0.name)
            )
        }
        answer.osds = osds.map { Daemon("osd.\($0.osd)", isLocal: own.has($0.publicAddr), isUp: $0.up == 1) }
        answer.groupStates = (status.pgmap.pgsByState ?? []).map(\.stateName)
        let ids = osds.filter { $0.up == 1 && own.has($0.publicAddr) }.map { #""\#($0.osd)""# }
        guard !ids.isEmpty, answer.obstacle == nil else { return answer }
        let question = #"{"prefix":"osd ok-to-stop","ids":[\#(ids.joined(separator: ","))]}"#
        // Limit the wait, because without a Ceph manager the call never returns.
        let results = ParallelCalls.map([question], within: .seconds(5)) {
            ceph.command($0, toManager: true).result
        }
        switch -(results[0] ?? -ETIMEDOUT) {
        case 0: break
        case EBUSY, EAGAIN: answer.isRefused = true
        case EACCES, EPERM:
            answer.notChecked =
                "Ceph has recovered, but client.\(login.user) may not ask 'ceph osd ok-to-stop'; to allow that,"
                + " add mgr 'allow r' to its capabilities with 'ceph auth caps'"
        default: answer.notChecked = "'ceph osd ok-to-stop' gave no answer; see 'ceph mgr stat'"
        }
        return answer
    }
}
