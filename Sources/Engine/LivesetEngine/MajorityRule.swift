import PoolModel

/// Decides whether a silent host may still live on as part of a majority ([LEASE-Q], [DEAD-1] (d)).
///
/// The answer depends on the view that the host holds, which may be older than the view that removed the
/// host. So this type remembers the members of recent views.
struct MajorityRule: BitwiseCopyable {
    /// Both are indexed by the epoch, modulo their length.
    private var epochs = InlineArray<8, Epoch>(repeating: .zero)
    private var members = InlineArray<8, HostSet>(repeating: HostSet())

    /// k of [LEASE-Q]: how many other members must promise; nil if the view is too small for that lease.
    static func partnersNeeded(inViewOf count: Int) -> Int? { count >= 3 ? count / 2 : nil }

    /// The instant from which a certifier waits the certainly-dead time D.
    ///
    /// `evidence` and `majorityEndedAt` are E and M of [DEAD-1]. M is `distantFuture` while the host may have
    /// a majority.
    static func waitStart(evidence: MonotonicInstant, majorityEndedAt: MonotonicInstant, limit: TimeSpan)
        -> MonotonicInstant
    {
        max(evidence, min(majorityEndedAt, evidence + limit * Timing.clockStretch))
    }

    /// Updates M, the time at which the silent host's majority ended, from its former value `before`.
    ///
    /// The hosts in `stopped` promise nothing more. `dated` are those of them whose last promises already
    /// count in the evidence time E. `mayHaveMajority` says whether the silent host can do without the given
    /// hosts.
    static func end(
        before: MonotonicInstant,
        dated: HostSet,
        stopped: HostSet,
        now: MonotonicInstant,
        mayHaveMajority: (HostSet) -> Bool
    ) -> MonotonicInstant {
        if !mayHaveMajority(dated) { return .distantPast }
        return mayHaveMajority(stopped) ? before : min(before, now)
    }

    private func place(of epoch: Epoch) -> Int { Int(epoch.rawValue % UInt64(epochs.count)) }

    /// Whether `remember` would keep the view of this epoch.
    func lacks(_ epoch: Epoch) -> Bool { epoch > epochs[place(of: epoch)] }

    /// Keeps the members of a decided view, in place of an older one's.
    mutating func remember(_ epoch: Epoch, members: HostSet) {
        guard lacks(epoch) else { return }
        let place = place(of: epoch)
        (epochs[place], self.members[place]) = (epoch, members)
    }

    /// Whether the incarnation of `host` that `newest` names can find a majority without the hosts in
    /// `stopped`.
    ///
    /// `slot` is the newest valid slot of `host`. That incarnation holds the view that its slot shows, or a
    /// later one.
    func mayHaveMajority(
        _ host: HostIndex,
        slot: Slot,
        newest: View,
        stopped: HostSet,
        _ mutation: Mutation = Mutation()
    ) -> Bool {
        let entry = newest.entries[host]
        var last = entry.standing == .member ? newest.epoch.rawValue : max(entry.removedIn.rawValue, 1) - 1
        var first = slot.incarnation.number == entry.number ? min(slot.epoch.rawValue, last) : 0
        if mutation.onlyLastView { first = last }
        if mutation.onlyViewOfSlot { last = first }
        var isAnyUnknown = last - first >= UInt64(epochs.count)
        for number in (isAnyUnknown ? last : first)...last {
            let place = place(of: Epoch(number))
            let view = members[place]
            if epochs[place] != Epoch(number) {
                isAnyUnknown = !mutation.unknownViewsSkipped
            } else if view.contains(host), let needed = Self.partnersNeeded(inViewOf: view.count) {
                if view.without(host).subtracting(stopped).count >= needed { return true }
            }
        }
        guard isAnyUnknown else { return false }
        // An unknown view may hold any host that has been a member since, and one partner may be enough.
        let since = newest.entries.hosts { $0.standing == .member || $0.removedIn.rawValue > first }
        return since.without(host).count >= 2 && !since.without(host).isSubset(of: stopped)
    }
}

extension MajorityRule: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        for index in epochs.indices {
            coder.code(&epochs[index])
            coder.code(&members[index])
        }
    }
}
