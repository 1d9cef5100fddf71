import DaemonAPI
import ManagerAPI
import PoolModel

/// The alerts about VMs that run in the wrong place.
struct PlacementAlerts: Sendable {
    private(set) var conditions = OngoingCondition()
    private var present: Set<String> = []

    func lasts(_ alert: PoolAlert) -> Bool { conditions.wasReported(Self.key(alert)) }

    /// Returns the new alerts.
    mutating func look(_ transaction: RecordTransaction, now: MonotonicInstant) -> [PoolAlert] {
        var found = transaction.brokenRules.map {
            PoolAlert(.ruleBroken, $0.name, "\($0.text); see 'holdfast pool rebalance --dry-run'")
        }
        for vm in transaction.record.vms where vm.spec.priority == .restart {
            guard let host = transaction.places(of: vm.name).first?.row,
                let network = transaction.fitness.deadUplink(of: vm, on: host)
            else { continue }
            var alert = PoolAlert(
                .vmCutOff,
                vm.name,
                "\(vm.name) runs on \(transaction.name(host)), where \(network) has lost its uplink"
            )
            alert.uuid = vm.uuid
            found.append(alert)
        }
        let former = exchange(&present, with: Set(found.map(Self.key)))
        for key in former.subtracting(present) { conditions.end(key) }
        return found.filter { conditions.isNews(Self.key($0), after: PoolAlerts.settling, now: now) }
    }

    private static func key(_ alert: PoolAlert) -> String { "\(alert.kind.rawValue) \(alert.subject)" }
}
