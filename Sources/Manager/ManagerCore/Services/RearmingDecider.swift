import DaemonAPI
import PoolModel

/// Switches high availability on again when its time has come, unless somebody was faster.
struct RearmingDecider {
    var plan: RearmingPlan?
    private var askedAt = MonotonicInstant.distantPast

    /// How often the request is repeated until the pool is on, because a restart of the daemon loses it.
    private static let interval = TimeSpan.seconds(30)

    init(_ plan: RearmingPlan?) { self.plan = plan }

    mutating func step(_ seen: ServiceSnapshot, into orders: inout [ServiceOrder]) {
        guard let plan, let status = seen.status else { return }
        switch plan.step(status.poolState, wallSeconds: seen.wallSeconds) {
        case .wait: break
        case .noteOff: self.plan?.hasBeenOff = true
        case .switchOn:
            guard seen.now - askedAt >= RearmingDecider.interval else { return }
            askedAt = seen.now
            orders.append(.enable(by: plan.by))
        case .forget:
            self.plan = nil
            let text =
                plan.isDue(seen.wallSeconds)
                ? "high availability is on again, as \(plan.by) asked when it was disabled"
                : "high availability is on again before the time that \(plan.by) asked for; the timer is cancelled"
            orders.append(.announce(PoolAlert(.manager, "", text)))
        }
    }
}
