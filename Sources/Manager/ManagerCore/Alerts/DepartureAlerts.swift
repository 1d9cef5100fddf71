import DaemonAPI
import ManagerAPI
import PoolModel

/// Raises an alert for each VM that may run anywhere ([OWN-3]).
///
/// It also works while high availability is off, because the hook refuses such a VM then too.
struct DepartureAlerts: Sendable {
    /// By the VM's id.
    private var raised: [String: PoolAlert] = [:]
    private var since: [String: MonotonicInstant] = [:]
    /// An alert has stood since high availability went off, so somebody must send its end too.
    private var hasAlertedWhileOff = false

    /// The alerts that last, by the VM's name.
    var standing: [PoolAlert] { raised.values.sorted { $0.subject < $1.subject } }

    /// Returns the alerts that begin, and the counterparts of those that end.
    mutating func update(_ view: ManagerView, now: MonotonicInstant) -> [PoolAlert] {
        guard let liveset = view.liveset, let record = view.record else { return [] }
        guard liveset.isMember || liveset.poolState == .disabled else {
            self = DepartureAlerts()
            return []
        }
        let former = exchange(&self, with: DepartureAlerts())
        var news: [PoolAlert] = []
        for vm in record.vms where vm.hasLeft {
            let begun = former.since[vm.id] ?? now
            since[vm.id] = begun
            guard now - begun >= PoolAlerts.settling else { continue }
            var alert = DepartureAlerts.alert(about: vm, liveset)
            alert.uuid = vm.uuid
            raised[vm.id] = alert
            if former.raised[vm.id]?.kind != alert.kind { news.append(alert) }
        }
        for (id, alert) in former.raised.sorted(by: { $0.key < $1.key }) where raised[id] == nil {
            var end = PoolAlert(.vmBack, alert.subject, "\(alert.subject) is no longer missing")
            end.uuid = alert.uuid
            news.append(end)
        }
        hasAlertedWhileOff = liveset.poolState == .disabled && (former.hasAlertedWhileOff || !raised.isEmpty)
        return news
    }

    /// The host that sends in place of a master: the first one whose manager works; nil if none has to.
    func sender(_ view: ManagerView) -> Int? {
        guard hasAlertedWhileOff, let core = view.core, let liveset = view.liveset else { return nil }
        let working = Set(core.payloads.keys).subtracting(core.silentHosts)
        return liveset.rows.first { $0 == liveset.own || working.contains($0) }
    }

    private static func alert(about vm: VMEntry, _ liveset: LivesetSnapshot) -> PoolAlert {
        if vm.mayRunTwice {
            let text =
                "\(vm.name) may run twice: the pool has restarted it, and has only now"
                + " learnt that \(vm.holds.reason ?? ""). Find that copy and end it at once, check the disks, and"
                + " confirm with 'holdfast vm start \(vm.name) --force'"
            return PoolAlert(.vmTwice, vm.name, text)
        }
        let protection = vm.spec.priority == .restart ? "is protected and " : ""
        return PoolAlert(.vmDown, vm.name, "\(vm.name) \(protection)\(vm.holdSentence(liveset.name))")
    }
}
