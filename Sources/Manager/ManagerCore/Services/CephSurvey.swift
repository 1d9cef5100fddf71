import ManagerAPI
import PoolModel

/// Keeps asking Ceph whether it can do without this host, if the statefile or a guest is on Ceph.
struct CephSurvey {
    /// For this host's report.
    private(set) var duty: CephDuty?
    /// That of any guest of the pool; it is kept when the last one stops.
    private var account: CephAccount?
    private var hasAnswered = false
    private var dueAt = MonotonicInstant.distantPast

    private static let interval = TimeSpan.seconds(5)
    /// For a host that runs no part of Ceph.
    private static let calmInterval = TimeSpan.seconds(60)

    mutating func step(_ seen: ServiceSnapshot, into orders: inout [ServiceOrder]) {
        guard seen.now >= dueAt else { return }
        let statefile = seen.view.liveset?.statefile ?? ""
        let isInRADOS = statefile.hasPrefix("rados://")
        dueAt = seen.now + CephSurvey.interval
        if !isInRADOS {
            let reports = seen.view.reports.sorted { $0.key < $1.key }
            account = reports.lazy.compactMap { $0.value.cephClients.first?.account }.first ?? account
            guard account != nil else { return duty = nil }
        }
        dueAt = .distantFuture
        orders.append(.begin(.cephDuty(isInRADOS ? nil : account, statefile: statefile)))
    }

    /// Takes the worker's result; `error` says why Ceph gave no answer.
    mutating func ended(_ found: CephDuty?, error: String?, now: MonotonicInstant) {
        defer { dueAt = now + (duty == nil ? CephSurvey.calmInterval : CephSurvey.interval) }
        guard let error else {
            duty = found
            hasAnswered = true
            return
        }
        if hasAnswered {
            duty?.objection = "its state is unknown (\(error))"
        } else {
            duty = CephDuty()
            duty?.notChecked = "Ceph was not asked whether it can do without this host: \(error)"
        }
    }
}
