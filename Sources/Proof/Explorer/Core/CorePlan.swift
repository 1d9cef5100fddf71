/// Whether a path below the statefile may execute a slot write more than once.
package enum WriteRepeats: UInt8, Hashable, Sendable, CaseIterable {
    /// Each write lands at most once.
    case never
    /// Each write may land a second time, at any later moment.
    case once
    /// A write may land again and again.
    case always
}

/// A deliberate mistake in the core, to show that the search finds it.
package struct CoreSlips: OptionSet, Hashable, Sendable {
    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// The victim dates a grant by when it arrives, not by when it sent what the grant echoes ([TIME-2]).
    package static let grantDatedAtReceipt = CoreSlips(rawValue: 1 << 0)
    /// A grant is dated by when the voucher composed it.
    package static let grantDatedWhenSent = CoreSlips(rawValue: 1 << 1)
    /// A certificate counts a read by its completion, not by its issue ([DEAD-1]).
    package static let readIssuedEarlier = CoreSlips(rawValue: 1 << 2)
    /// The evidence time E is only the certifier's own sight of the victim's slot, as in the first draft of
    /// the protocol.
    package static let literalEvidence = CoreSlips(rawValue: 1 << 3)
    /// A voucher grants although its own storage is lost ([LEASE-M]).
    package static let grantWithoutStorage = CoreSlips(rawValue: 1 << 4)
    /// Protocol hole H2: the voucher's term counts only while its slot shows the vouch ([DEAD-1] (c)).
    package static let voucherTermDropped = CoreSlips(rawValue: 1 << 5)
    /// Protocol hole H12: the voucher checks first and fills the newest evidence in afterwards ([TIME-4]).
    package static let checkBeforeEvidence = CoreSlips(rawValue: 1 << 6)
    /// A restarted voucher does not count its start as a promise ([DEAD-1] (c)).
    package static let startIsNoPromise = CoreSlips(rawValue: 1 << 7)
    /// The certifier's own promises do not count ([DEAD-1] (b)).
    package static let ownPromiseIgnored = CoreSlips(rawValue: 1 << 8)
    /// A restarted voucher grants before its former incarnation's writes have landed or failed ([VIEW-3]).
    package static let lateWriteWaitSkipped = CoreSlips(rawValue: 1 << 9)
    /// A voucher grants without having its vouch on disk ([LEASE-M]).
    package static let vouchNotOnDisk = CoreSlips(rawValue: 1 << 10)
    /// The certifier waits one tick less than the majority lease Tm for a silent majority ([DEAD-1] (d)).
    package static let majorityWaitShort = CoreSlips(rawValue: 1 << 11)
    /// A voucher that is heard in the new view counts as having stopped long ago ([DEAD-1] (d)).
    package static let stopUndated = CoreSlips(rawValue: 1 << 12)
}

/// One search of the core of leases, vouches and certificates: its times in ticks, and what may happen.
package struct CorePlan: Hashable, Sendable {
    /// G: how long a lease lasts after its proof.
    package var grace: Int
    /// W: how long a feed lasts.
    package var watchdog: Int
    /// D: how long the certifier waits.
    package var bound: Int
    /// Tm: how long the victim may outlive its other leases on the voucher's all-lost echoes ([LEASE-Q]).
    package var majorityLease = 0
    /// The voucher's storage timeout Ts; the rules allow at most the grace period G.
    package var storageTimeout: Int
    /// The timeout of the certifier's reads, in ticks.
    package var longestRead = 2
    /// The voucher may hear, vouch and grant.
    package var hasVoucher = true
    /// The voucher's daemon may restart.
    package var voucherRestarts = true
    /// The certifier grants as well, until it adopts the removal.
    package var certifierGrants = false
    /// Slot writes may land after their writer gave them up, also after newer ones.
    package var lateWrites = true
    /// Whether writes may land twice.
    package var repeats = WriteRepeats.never
    /// The setting `pathMayRepeatWrites`: the evidence time E is not before the certifier learnt of the
    /// removal.
    package var pathMayRepeatWrites = false
    /// The victim's rounds stop counting once the removal is published ([LEASE-S]).
    ///
    /// If false, the victim ignores views.
    package var victimReadsViews = false
    /// The evidence time E counts the end of the certifier's last gap longer than the storage timeout Ts.
    ///
    /// The wait D then has to cover Ts.
    package var countsGaps = false
    /// The victim may stop between the check of its lease and the feed.
    package var stopsBeforeFeed = true
    /// Skips moves that another move dominates.
    ///
    /// docs/internals/exhaustive.md justifies each reduction. If false, the search explores every move.
    package var isReduced = true
    /// Deliberate mistakes.
    package var slips: CoreSlips = []

    /// Creates a plan that allows every fault that the protocol tolerates with default settings.
    package init(grace: Int, watchdog: Int, bound: Int) {
        self.grace = grace
        self.watchdog = watchdog
        self.bound = bound
        storageTimeout = grace
    }

    /// The smallest safe certainly-dead time D, in whole ticks.
    ///
    /// The last successful check is at G - 1. The stall after it lasts at most W - 1, and the feed lasts W.
    /// The victim is therefore dead at G + 2W - 2, or at G + W - 1 without the stall. Add Ts if gaps count.
    package static func leastBound(grace: Int, watchdog: Int, stopsBeforeFeed: Bool = true) -> Int {
        stopsBeforeFeed ? grace + 2 * watchdog - 2 : grace + watchdog - 1
    }

    /// This plan with another certainly-dead time D.
    package func with(bound: Int) -> CorePlan {
        var plan = self
        plan.bound = bound
        return plan
    }

    /// This plan with these mistakes in it.
    package func with(_ slips: CoreSlips) -> CorePlan {
        var plan = self
        plan.slips = slips
        return plan
    }

    /// The largest age that matters: the longest sum that a death certificate compares.
    var oldest: Int { bound + majorityLease + max(grace, longestRead) + 1 }
}
