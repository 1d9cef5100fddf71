#if HOLDFAST_MUTANTS
    import LivesetEngine
    package import PoolModel

    /// Runs the bounded search of whole engines against mutants (docs/internals/mutants.md).
    package enum PoolMutants {
        /// The mutants that the quick searches are known to find.
        package static let known: [Mutant] =
            [
                .slotChangeNoNews, .tombstoneOfAnotherIncarnation, .grantOutsideView, .ballotsUnread,
                .higherBallotIgnored, .adoptedUnpublished, .majorityIgnored,
            ] + ownership + mirror + recovery

        /// The mutants that only the search is known to find.
        package static let searchOnly = mirror + [.recoveryOfStrangerIgnored]

        private static let recovery: [Mutant] = [
            .recoveryNeedsPoolKey, .recoveryOfStrangerIgnored,
        ]
        private static let mirror = Mutant.allCases.filter { $0.rawValue.hasPrefix("mirror") }

        private static let ownership: [Mutant] = [
            .claimNotWritten, .rivalAdmitted, .departureForgotten, .unknownCopyRemoved, .arrivalTakesRecorded,
            .silenceAdmits, .otherDisksIgnored, .silentHomePassedOver, .openFilesIgnored,
        ]

        /// The first of the quick searches in which a promise breaks; nil when none does.
        package static func find(_ mutant: Mutant) -> ExplorerRow? {
            var cases = ownership.contains(mutant) ? [ExplorerCase(ownershipActions: 3)] : PoolCases.quick
            if mirror.contains(mutant) {
                cases =
                    mutant == .mirrorTrustsLostArea ? [ExplorerCase(mirror: .areas)] : ExplorerCase.mirrors
            }
            if recovery.contains(mutant) { cases = [ExplorerCase(recoveryCommands: 3)] }
            for tried in cases {
                let row = Explorer.run([tried], mutation: Mutation(mutant)).rows.first
                if let row, row.report.end == .violated { return row }
            }
            return nil
        }
    }
#endif
