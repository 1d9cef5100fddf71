import DaemonAPI
import Health
import LivesetEngine
import ManagerAPI
import ManagerCore
import PoolModel

/// Since when each outage lasts, in nanoseconds of the world.
struct OutageTimes {
    /// For each VM that should run, since when it has not been running exactly once.
    var down: [Int: Int64] = [:]
    /// Fewer than two hosts could start a VM.
    var cornered: Int64?
    var checkedAt: Int64 = 0
    /// When each machine's headline was last judged.
    var judgedAt: [Int: Int64] = [:]
    /// When a standby was last broken or repaired, and when the VMs' protection was last judged.
    var standbyChangedAt: Int64?
    var protectionJudgedAt: Int64 = 0
}

/// The oracle for `holdfast status`: no host says "Protected" during an outage that it could notice.
extension World {
    /// How long a host may take to notice an outage.
    ///
    /// A silent manager takes longest to notice, and an idle simulated manager reads seldom.
    private var noticeTime: Int64 { (ManagerReport.silence + .seconds(15)).nanoseconds }

    func checkHeadline(on host: SimulatedHost) {
        if time - outages.checkedAt >= 1_000_000_000 { recordOutages() }
        guard lastingOutage != nil, host.phase == .member,
            time - outages.judgedAt[host.place, default: 0] > 1_000_000_000
        else { return }
        outages.judgedAt[host.place] = time
        // An outage may have ended since the last look.
        recordOutages()
        guard let outage = lastingOutage, conditions(on: host)?.isProtected == true else { return }
        broken("HEADLINE", "\(host.index) says \"Protected\", although \(outage)")
    }

    private var lastingOutage: String? {
        if let vm = outages.down.filter({ time - $1 > noticeTime }).keys.min() {
            return "\(vmNames[vm]) does not run exactly once"
        }
        return time - (outages.cornered ?? time) > noticeTime ? "no VM has a host to go to" : nil
    }

    /// The codes of the conditions that keep this host from saying "Protected"; nil if it does not answer.
    package func codesAgainstProtection(on row: Int) -> [String]? {
        conditions(on: hosts[row])?.filter(\.severity.reducesProtection).map(\.code.rawValue)
    }

    /// Whether this host finds nothing wrong but what a forecast allows for.
    ///
    /// That is a spare row, rules, standbys, and a link that has just come back.
    func isCalm(on host: SimulatedHost) -> Bool {
        let foreseen: Set = ["host-absent", "vm-at-risk", "vm-unverified", "rule-broken", "link-settling"]
        return codesAgainstProtection(on: host.index.row)?.allSatisfy(foreseen.contains) == true
    }

    /// What `holdfast status` finds there, without the planner: every host has room for all VMs.
    private func conditions(on host: SimulatedHost) -> [Condition]? {
        guard let view = host.manager?.loop.publishedView, view.record != nil,
            let status = try? SimulatedDaemonSocket(of: host, in: self).status()
        else { return nil }
        let builder = ReportBuilder(view)
        let pool = builder.poolConditions(nil, now: host.now).filter {
            $0.code != .notChecked || !builder.knowsPool
        }
        return status.conditions(with: builder.vmConditions + pool)
    }

    private func recordOutages() {
        // Without a manager's turn nothing was watched, so nothing is known to have lasted.
        if time - outages.checkedAt > 10_000_000_000 {
            outages = OutageTimes(standbyChangedAt: outages.standbyChangedAt)
        }
        outages.checkedAt = time
        let (record, machines) = (newestRecord, hosts + clones)
        for (index, name) in vmNames.enumerated() {
            let copies = machines.count { $0.guests & (1 << UInt64(index)) != 0 }
            let isDown = copies != 1 && !truth[name].isReleased && record?.vm(name)?.desired.isOn == true
            outages.down[index] = isDown ? outages.down[index] ?? time : nil
        }
        let able = machines.count { $0.manager?.isStopped == false && $0.hypervisor?.isDown == false }
        let isCornered = able < 2 && record?.vms.contains(where: \.desired.isOn) == true
        outages.cornered = isCornered ? outages.cornered ?? time : nil
    }
}
