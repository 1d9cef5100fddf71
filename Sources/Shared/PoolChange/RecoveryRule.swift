package import LivesetEngine
package import PoolModel

/// How a pool gets a new statefile from what its hosts know (decision 0180).
package enum RecoveryRule {
    /// What a daemon does next for an order that it has recorded.
    package enum Action: Equatable, Sendable {
        /// Pass this request to the engine.
        case ask(OperatorRequest)
        /// End this run; the next one starts no engine.
        case restart
        /// This step is complete.
        case done(RecoveryOrder.Step)
    }

    /// How far a recovery advances the view epoch and the configuration epoch.
    ///
    /// A host that is off may know later views and configurations than the hosts that answer, but not this
    /// many.
    private static let (epochLeap, configurationLeap): (UInt64, Int) = (10_000, 100)

    /// The next action of a host whose engine has this status; nil for a daemon without an engine.
    ///
    /// An unguarded engine acts as no master and permits no start. It still echoes, so the others keep their
    /// leases until all are disarmed.
    package static func action(at step: RecoveryOrder.Step, _ status: EngineStatus?, isArmed: Bool) -> Action
    {
        guard let status else { return .done(.release) }
        guard status.phase == .unguarded else { return isArmed ? .ask(.emergencyDisable) : .restart }
        guard step >= .disarm else { return .done(.abandon) }
        // No peer can restart this host's VMs any more, so it need not wait for an echo.
        guard !isArmed else { return .ask(.allAbandoned) }
        return step == .release ? .restart : .done(.disarm)
    }

    /// The host with this `identity`, if it has signed the message with the key that `pool` lists for it.
    ///
    /// The pool key plays no part, because either host may have missed a rotation ([RECOVER-4]).
    package static func sender(
        _ identity: String,
        in pool: PoolConfiguration,
        hasSigned: (_ publicKey: String) -> Bool
    ) -> PoolHost? {
        pool.hosts.first { $0.identity == identity && hasSigned($0.publicKey) }
    }

    /// What a host does about another host's recovery.
    package enum Response: Equatable, Sendable {
        /// It abandons its statefile for good, and fences itself if it is a member.
        case abandon(RecoveryOrder)
        /// Unless it or a known peer is a member, it starts no engine for now ([RECOVER-5]).
        case stayOut(RecoveryOrder)
    }

    /// The response to a notice or an answer; nil if it tells of no recovery that this host has missed.
    ///
    /// Without a `sender` it may be forged. But it may also come from a host that has joined, was removed, or
    /// has got new keys while this one was off, and that runs the VMs.
    package static func response(
        to answer: RecoveryAnswer,
        from sender: PoolHost?,
        _ configuration: PoolConfiguration,
        _ memory: StatefileMemory,
        mutation: Mutation = Mutation()
    ) -> Response? {
        guard answer.origin == configuration.origin,
            let order = order(following: answer, configuration, memory)
        else { return nil }
        return sender != nil ? .abandon(order) : mutation.recoveryOfStrangerIgnored ? nil : .stayOut(order)
    }

    /// The order that a peer's answer implies for a host that has missed a recovery; nil if it has not.
    ///
    /// Of two recoveries that were made without each other's hosts, the later one counts ([RECOVER-4]).
    package static func order(
        following answer: RecoveryAnswer,
        _ configuration: PoolConfiguration,
        _ memory: StatefileMemory
    ) -> RecoveryOrder? {
        guard !answer.hasAbandoned, let other = answer.recovery else { return nil }
        if let own = configuration.recovery, (other.at, other.attempt) <= (own.at, own.attempt) { return nil }
        let count = max(other.count, configuration.recoveryCount + 1)
        guard count >= memory.order?.count ?? 0 else { return nil }
        var order = RecoveryOrder(count: count, attempt: 0, address: answer.statefile)
        order.step = .release
        if count > other.count { order.isOverruled = true }
        return order
    }

    /// Whether `found`, a configuration at the address of `order`, completes that order.
    package static func completes(_ order: RecoveryOrder, _ found: PoolConfiguration) -> Bool {
        found.recoveryCount > order.count
            || found.recoveryCount == order.count
                && (order.attempt == 0 || found.recovery?.attempt == order.attempt)
    }

    /// Why the recovery must not go beyond its survey; nil if it may.
    ///
    /// `answers` are by row, and `off` are the rows that the operator has confirmed off.
    package static func refusal(
        _ answers: [Int: RecoveryAnswer],
        off: [Int],
        _ pool: PoolConfiguration,
        isMove: Bool = false
    ) -> ChangeRefusal? {
        func names(_ rows: [Int]) -> String { pool.list(rows.sorted().map { HostIndex($0) }) }
        func rows(_ test: (RecoveryAnswer) -> Bool) -> [Int] { answers.filter { test($1) }.map(\.key) }
        if case let living = off.filter({ answers[$0] != nil }), !living.isEmpty {
            return ChangeRefusal("\(names(living)) answers, so it is not off; leave it out of --off")
        }
        if let newer = rows({ $0.configurationEpoch > pool.epoch }).min() {
            return ChangeRefusal("\(names([newer])) has a newer pool configuration; run the command there")
        }
        let (working, hasBegun) = (rows(\.isWorking), !rows(\.hasAbandoned).isEmpty)
        if isMove, working.isEmpty, !hasBegun {
            return ChangeRefusal(
                "no host is armed and has the statefile; run 'holdfast pool ha-enable' first, or use 'holdfast pool"
                    + " recover'"
            )
        }
        if !isMove, !working.isEmpty, !hasBegun {
            return ChangeRefusal(
                "the statefile works on \(names(working)); repair the paths of the other hosts, or use 'holdfast"
                    + " statefile move'"
            )
        }
        let silent = pool.hosts.map(\.row).filter { answers[$0] == nil && !off.contains($0) }
        guard silent.isEmpty else {
            let option = isMove ? "'holdfast pool recover --off'" : "--off"
            return ChangeRefusal(
                "\(names(silent)) does not answer, and may still use the former statefile. Start holdfastd there;"
                    + (isMove && !hasBegun
                        ? " a move needs every host" : " or switch the host off, and name it with \(option)")
            )
        }
        if let isolated = rows(\.isIsolated).min().map({ names([$0]) }) {
            return ChangeRefusal(
                "\(isolated) is isolated, and keeps its watchdog; reset it with 'holdfast host fence \(isolated)' there"
            )
        }
        let obstacles = answers.sorted { $0.key < $1.key }.compactMap { row, answer in
            answer.obstacle.map { "\(names([row])): \($0)" }
        }
        return obstacles.isEmpty ? nil : ChangeRefusal(obstacles.joined(separator: "; "))
    }

    /// The configuration and the first view of the new statefile, once every host is released or off.
    ///
    /// The view is that of a disabled pool. It has each host that holds a number as a member, because that
    /// host may run VMs. So the usual enabling follows ([JOIN-3]).
    package static func outcome(
        of order: RecoveryOrder,
        _ answers: [Int: RecoveryAnswer],
        off: [Int],
        _ pool: PoolConfiguration,
        entry: ChangeEntry,
        mutation: Mutation = Mutation()
    ) -> (configuration: PoolConfiguration, view: View) {
        var next = pool
        (next.id, next.parent, next.epoch) = (order.attempt, pool.id, pool.epoch + configurationLeap)
        let at = max(entry.at, (pool.recovery?.at ?? 0) &+ 1)
        next.recovery = PoolRecovery(count: order.count, attempt: order.attempt, at: at, off: off)
        // A host can have got its number after an unfinished recovery, which proves nothing.
        let lackedChanges = pool.recovery.map { $0.isOpen && $0.mayLackChanges == true } == true
        if !off.isEmpty, lackedChanges || answers.values.allSatisfy({ $0.heldNumber == 0 }) {
            next.recovery?.mayLackChanges = true
        }
        next.history = (pool.history + [entry]).suffix(ChangeRule.historyLimit)
        next.history[next.history.count - 1].epoch = next.epoch
        var view = View.first(configuration: next.id, vacant: next.vacant)
        // A host can have the configuration of the last recovery, and have seen none of its views.
        let known = max(answers.values.map(\.epoch).max() ?? 0, pool.recovery?.firstEpoch ?? 0)
        view.epoch = Epoch(known &+ epochLeap)
        next.recovery?.firstEpoch = view.epoch.rawValue
        for row in 0..<pool.rowsUsed {
            let known = answers.values.filter { $0.numbers.count > row }.map { $0.numbers[row] }.max() ?? 0
            let held = mutation.recoveryForgetsGuests ? 0 : answers[row]?.heldNumber ?? 0
            view.entries[HostIndex(row)].number = IncarnationNumber(held > 0 ? held : known)
            if held > 0 { view.entries[HostIndex(row)].standing = .member }
            if off.contains(row) { view.entries[HostIndex(row)].reason = .formedWithout }
        }
        return (next, view)
    }
}
