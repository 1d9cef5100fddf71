import ManagerAPI
import PoolModel

/// Keeps asking the storage whether it can do without this host, if hosts may serve it.
struct DutySurvey {
    /// For this host's report.
    private(set) var duty: StorageDuty?
    /// How to reach the storage; it is kept when the last guest with that account stops.
    private var source: StorageDuty.Source?
    private var hasAnswered = false
    private var dueAt = MonotonicInstant.distantPast

    private static let interval = TimeSpan.seconds(5)
    /// How often a host asks that serves no part of the storage.
    private static let calmInterval = TimeSpan.seconds(60)

    mutating func step(_ seen: ServiceSnapshot, into orders: inout [ServiceOrder]) {
        guard seen.now >= dueAt else { return }
        dueAt = seen.now + DutySurvey.interval
        if case .statefile = source { source = nil }
        let guests = seen.view.reports.sorted { $0.key < $1.key }.lazy.flatMap(\.value.running)
        source = StorageDuty.Source(statefile: seen.view.liveset?.statefile ?? "", guests: guests) ?? source
        guard let source else { return duty = nil }
        dueAt = .distantFuture
        orders.append(.begin(.duty(source)))
    }

    /// Takes the worker's result; `error` says why the storage gave no answer.
    mutating func ended(_ found: StorageDuty?, error: String?, now: MonotonicInstant) {
        defer { dueAt = now + (duty == nil ? DutySurvey.calmInterval : DutySurvey.interval) }
        guard let error else {
            duty = found
            hasAnswered = true
            return
        }
        if hasAnswered {
            duty?.obstacle = "its state is unknown (\(error))"
        } else {
            duty = StorageDuty()
            duty?.notChecked =
                "\(StorageDuty.service) was not asked whether it can do without this host: \(error)"
        }
    }
}
