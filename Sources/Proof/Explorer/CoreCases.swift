/// The searches of the core: the certainly-dead time D at its exact bound, D one tick below, and each
/// deliberate mistake.
package enum CoreCases {
    /// The searches that finish in seconds.
    package static var quick: [ExplorerCase] {
        tables([(2, 2), (2, 3), (3, 2), (3, 3), (4, 3)], "no voucher, literal", expects: literal)
            + tables([(2, 2)], "voucher", expects: calm)
            + tables([(2, 2)], "majority", expects: { majority(calm($0), lease: 1) })
            + tables([(2, 2), (3, 3)], "no stop before the feed, no voucher", expects: unstopped)
            + [
                ExplorerCase("H1: D without the second W", h1(grace: 2, watchdog: 3), expected: .violated)
            ] + slips + repeats
    }

    /// The searches that need minutes and gigabytes.
    package static var long: [ExplorerCase] {
        tables([(2, 3), (3, 2)], "voucher", expects: calm)
            + tables([(2, 2)], "voucher, late writes", expects: late)
            + tables([(2, 2)], "voucher, restarts", expects: restarts)
            + tables([(2, 2)], "voucher, late writes, restarts", expects: everything)
            + tables([(2, 2)], "voucher and certifier grant", expects: certifierGrants)
            + tables([(2, 2)], "majority, longer lease", expects: { majority(calm($0), lease: 3) })
            + tables([(2, 2)], "majority, late writes", expects: { majority(late($0), lease: 1) })
            + tables([(2, 2)], "majority, restarts", expects: { majority(restarts($0), lease: 1) })
            + tables(
                [(2, 2)],
                "majority, certifier grants",
                expects: { majority(certifierGrants($0), lease: 1) }
            )
            + harmless
    }

    // MARK: What may happen

    /// A plan without reductions, with only the certifier and the victim.
    private static func literal(_ plan: CorePlan) -> CorePlan {
        var plan = plan
        plan.hasVoucher = false
        plan.isReduced = false
        return plan
    }

    private static func calm(_ plan: CorePlan) -> CorePlan {
        var plan = plan
        plan.lateWrites = false
        plan.voucherRestarts = false
        return plan
    }

    private static func late(_ plan: CorePlan) -> CorePlan {
        var plan = plan
        plan.voucherRestarts = false
        return plan
    }

    private static func restarts(_ plan: CorePlan) -> CorePlan {
        var plan = plan
        plan.lateWrites = false
        return plan
    }

    private static func everything(_ plan: CorePlan) -> CorePlan { plan }

    private static func certifierGrants(_ plan: CorePlan) -> CorePlan {
        var plan = calm(plan)
        plan.certifierGrants = true
        return plan
    }

    private static func majority(_ plan: CorePlan, lease: Int) -> CorePlan {
        var plan = plan
        plan.majorityLease = lease
        return plan
    }

    private static func unstopped(_ plan: CorePlan) -> CorePlan {
        var plan = literal(plan)
        plan.stopsBeforeFeed = false
        return plan
    }

    /// Makes two cases per (G, W): a clean one at the bound, and a violated one a tick below it.
    private static func tables(
        _ sizes: [(Int, Int)],
        _ name: String,
        expects: (CorePlan) -> CorePlan
    ) -> [ExplorerCase] {
        sizes.flatMap { grace, watchdog in
            let plan = expects(CorePlan(grace: grace, watchdog: watchdog, bound: 1))
            let bound = CorePlan.leastBound(
                grace: grace,
                watchdog: watchdog,
                stopsBeforeFeed: plan.stopsBeforeFeed
            )
            return [
                ExplorerCase(name, plan.with(bound: bound)),
                ExplorerCase(name, plan.with(bound: bound - 1), expected: .violated),
            ]
        }
    }

    // MARK: Mistakes

    /// A plan with D = G + W, which is too short for W >= 3.
    ///
    /// A stall before the feed requires G + 2W - 2.
    package static func h1(grace: Int, watchdog: Int) -> CorePlan {
        calm(CorePlan(grace: grace, watchdog: watchdog, bound: grace + watchdog))
    }

    /// The plan with G = W = 2 and D at its exact bound, with the options that `slips` need.
    package static func base(for slips: CoreSlips) -> CorePlan {
        let plan = CorePlan(grace: 2, watchdog: 2, bound: CorePlan.leastBound(grace: 2, watchdog: 2))
        if slips.contains(.literalEvidence) {
            var literal = plan
            literal.hasVoucher = false
            // The read must be as old as D minus the last tick at which the slot may stop changing.
            literal.longestRead = 4
            return literal
        }
        if !slips.isDisjoint(with: [.majorityWaitShort, .stopUndated]) {
            return majority(calm(plan), lease: 1)
        }
        if slips.contains(.ownPromiseIgnored) { return certifierGrants(plan) }
        return slips.contains(.startIsNoPromise) ? restarts(plan) : calm(plan)
    }

    /// The mistakes that only an exhaustive search is sure to find.
    package static let mistakes: [(name: String, slips: CoreSlips)] = [
        ("grant dated at receipt", .grantDatedAtReceipt),
        ("certificate from a read issued earlier, literal E", [.readIssuedEarlier, .literalEvidence]),
        ("grant without own storage", .grantWithoutStorage),
        ("H2: the voucher's term dropped with the vouch", .voucherTermDropped),
        ("H12: check first, evidence second", .checkBeforeEvidence),
        ("a restart is no promise", .startIsNoPromise),
        ("the certifier's own promise ignored", .ownPromiseIgnored),
        ("the wait for a majority is a tick short", .majorityWaitShort),
        ("the voucher's stop has no date", .stopUndated),
    ]

    private static var slips: [ExplorerCase] {
        mistakes.map { name, slips in
            ExplorerCase(name, base(for: slips).with(slips), expected: .violated)
        } + [
            ExplorerCase(
                "literal E without vouchers, no mistake",
                base(for: .literalEvidence).with(.literalEvidence)
            )
        ]
    }

    /// Changes that an exhaustive search shows to be harmless in the core.
    private static var harmless: [ExplorerCase] {
        let plan = base(for: [])
        return [
            ExplorerCase("harmless: a grant dated by its composing", plan.with(.grantDatedWhenSent)),
            ExplorerCase("harmless: a grant without the vouch on disk", plan.with(.vouchNotOnDisk)),
            ExplorerCase(
                "harmless: grants in its late-write wait",
                restarts(plan).with(.lateWriteWaitSkipped)
            ),
        ]
    }

    // MARK: Writes that land twice

    /// The cases for protocol hole H4 and its fixes.
    package static var repeats: [ExplorerCase] {
        var plan = base(for: [])
        plan.hasVoucher = false
        plan.lateWrites = true
        var once = plan
        once.repeats = .once
        var closed = plan
        closed.repeats = .always
        closed.pathMayRepeatWrites = true
        closed.victimReadsViews = true
        var gaps = once
        gaps.countsGaps = true
        // Ts for the gap, plus the longest time that the victim may have been silent before it.
        let margin = gaps.storageTimeout + gaps.grace - 1
        return [
            ExplorerCase("H4: a write lands twice", once, expected: .violated),
            ExplorerCase("a write lands again and again, path-may-repeat-writes", closed),
            ExplorerCase(
                "a write lands again and again, path-may-repeat-writes",
                closed.with(bound: closed.bound - 1),
                expected: .violated
            ),
            ExplorerCase(
                "a write lands twice, gaps count, margin Ts + G - 1",
                gaps.with(bound: gaps.bound + margin)
            ),
            ExplorerCase(
                "a write lands twice, gaps count, margin Ts",
                gaps.with(bound: gaps.bound + gaps.storageTimeout),
                expected: .violated
            ),
        ]
    }
}
