import DaemonAPI
import ManagerAPI
import PoolModel

extension RestartDecider {
    /// The times of the failover that `order` completes now.
    ///
    /// It is nil if the start is not a failover, or if this host's daemon did not see the loss.
    mutating func failover(of vm: VMEntry, by order: StartOrder, _ input: DecisionInput) -> FailoverTimes? {
        guard let proof = order.proofs.first,
            let loss = input.liveset.losses.first(where: {
                $0.index == proof.index && $0.number == proof.number
            }),
            // It is no failover if the VM stayed off, and an operator started it later.
            vm.desired.since.epoch < loss.removedIn
        else { return nil }
        let now = input.now.nanoseconds
        // Also use the order's wall-clock age, because the pacing can have restarted since the order.
        let seconds = min(max(input.wallSeconds &- order.wallSeconds &- 1, 0), 86_400)
        let ordered =
            now - max(pacing.age(of: order.orderID, now: input.now).nanoseconds, seconds * 1_000_000_000)
        var reached = loss.lastSignAtNanoseconds
        // A host that rebooted quickly was never missed; its manager's last beat says when it went.
        if reached >= loss.noticedAtNanoseconds,
            let outage = input.record.history.outages.last(where: { $0.vm == vm.name && $0.ended == nil })
        {
            reached = min(
                reached,
                now - min(max(input.wallSeconds - outage.began.latest, 0), 86_400) * 1_000_000_000
            )
        }
        func phase(until end: Int64) -> Int {
            defer { reached = max(reached, end) }
            return Int(max(end - reached, 0) / 1_000_000)
        }
        var times = FailoverTimes()
        times.detectMilliseconds = phase(until: loss.noticedAtNanoseconds)
        times.agreeMilliseconds = phase(until: loss.removedAtNanoseconds)
        times.certifyMilliseconds = phase(until: loss.certifiedAtNanoseconds)
        times.placeMilliseconds = phase(until: ordered)
        times.startMilliseconds = phase(until: now)
        return times
    }
}
