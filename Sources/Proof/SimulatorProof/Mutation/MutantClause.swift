#if HOLDFAST_MUTANTS
    package import PoolModel

    extension Mutant {
        /// The clause that the mutant breaks.
        package var clause: String {
            switch self {
            case .finishedOrderRepeated, .orderOfAnotherHost, .permitSkipped, .ownReportForgotten: "ACT-1"
            case .sourceFreedEarly, .resumeWithoutSource, .certificateUnrecorded: "ACT-2"
            case .oldReportTrusted, .pendingOrderLapses: "ACT-3"
            case .claimNotWritten, .rivalAdmitted, .silenceAdmits: "OWN-2"
            case .departureForgotten, .departureUnwatched: "OWN-3"
            case .unknownCopyRemoved, .arrivalTakesRecorded, .otherDisksIgnored, .silentHomePassedOver,
                .oldListCounts:
                "OWN-4"
            case .leftDiskBoots, .anyDiskEndsHolds, .openFilesIgnored: "OWN-5"
            case .mirrorClaimUnrecorded, .mirrorIgnoresPeer, .mirrorTrustsLostArea: "MIRROR-1"
            case .mirrorTrustsConsistent: "MIRROR-2"
            case .mirrorSharedWithPermit: "MIRROR-3"
            case .mirrorLoserWrites: "MIRROR-4"
            case .mirrorKeepsOldPrimary, .mirrorResumesOldCopy: "MIRROR-5"
            case .mirrorBlankAtOnce, .mirrorLinkWithoutDisk: "MIRROR-6"
            case .mirrorLinkUnadmitted, .mirrorAttachUnadmitted, .mirrorAdmitsAtOnce: "MIRROR-8"
            case .hungPeerKept, .hungPeerRejoins, .hungDiskKept, .hungDiskWithoutStandby: "MIRROR-11"
            case .diskSwitchNotRecorded: "OWN-6"
            case .unverifiedAgentBelieved, .livingHostVerifies, .selfFenceVerifies: "DEAD-6"
            case .restartForgetsCertificate, .restartIntoLateWriteWait: "CONF-6"
            case .unsettledPagesReused: "REC-1"
            case .localCopyIgnored, .copiesNotAwaited: "REC-2"
            case .staleCopyKept: "OWN-1"
            case .hookAdmitsAll: "OWN-2"
            case .abandonmentForgotten: "RECOVER-1"
            case .recoveryForgetsGuests, .leftOutHostRetires: "RECOVER-2"
            case .restoredStatefileUsed: "RECOVER-3"
            case .recoveryNeedsPoolKey, .recoveryLacksFormerKey: "RECOVER-4"
            case .recoveryOfStrangerIgnored: "RECOVER-5"
            case .unguardedReplaced: "DEAD-3"
            case .silenceUnwitnessed, .hearingForgotten: "INC-2"
            case .voidOrderKept, .resultsIgnored, .failedMigrationIgnored, .withdrawnGuestKept,
                .migrationNotRenewed, .protectedLeftOff, .outageNotShown:
                "LIVE-1"
            case .overdueCheckCounts, .unknownCheckPasses: "CHECK-1"
            case .counterForgotten: "CHECK-2"
            case .probesIgnored: "CHECK-3"
            case .checksNotRanked, .failedCheckForbids, .unknownCheckForbids: "CHECK-4"
            case .takeoverFromOwnCopy, .failedWriteNotRepeated, .areaOfAnotherIncarnation: "REC-1"
            case .restartWithoutCertificate, .certificateOfEarlierIncarnation: "SAFE-1"
            case .deadAfterGraceAndHalfW, .deadAfterGraceAndW, .feedUnchecked, .longOverUnnoticed: "TIME-1"
            case .inheritedUnread, .largerTimesAtOnce: "LEASE-G"
            case .readIssuedTooEarly, .vouchersIgnored, .departureUnseen, .agesUnstated, .agesOfAdoptedView,
                .ownStartNoGrant, .ownPromiseIgnored, .certifierStartIgnored, .certifierAdoptionIgnored,
                .gapIgnored, .repeatsIgnored, .slotChangeNoNews, .tornSlotNoNews:
                "DEAD-1"
            case .unguardedExpires: "LEAVE-2"
            case .unguardedEchoedEarly, .unguardedFileIgnored, .unguardedNotInView, .unguardedSlotSuffices,
                .unguardedForEver:
                "LEAVE-4"
            case .writesEndWithProcess: "WRITE-1"
            case .hungWritesKeepHost, .hungHostNotEmptied: "WRITE-2"
            case .tombstoneWithoutProof: "WRITE-3"
            case .unarmedExpires: "DEAD-1"
            case .newBootByBootID, .olderIncarnationStaysOver: "DEAD-3"
            case .tombstoneOfAnotherIncarnation: "DEAD-2"
            case .agentBeforeView, .proofOfWrongIncarnation, .agentBelievedAtOnce: "DEAD-4"
            case .grantDatedAtReceipt, .leaseDatedAtCompletion: "TIME-2"
            case .grantAcrossEpochs, .grantOutsideView, .grantWithoutStorage, .vouchUnwritten: "LEASE-M"
            case .grantCheckedEarlier: "TIME-4"
            case .allLostByAny, .allLostInFreshRun, .allLostTakenUnpublished: "LEASE-A"
            case .allLostSaidUnpublished, .allLostUnpublished, .adoptedUnpublished: "VIEW-2a"
            case .newerViewUnread: "LEASE-1"
            case .openedWithoutLease: "LEASE-2"
            case .ballotsUnread, .higherBallotIgnored, .ownValueAlways, .membersBallotsOnly,
                .removedForgotten:
                "VIEW-1"
            case .oneSubBlock, .lateWriteWaitSkipped, .lateWriteWaitOnlyOnce: "VIEW-3"
            case .sameNumberAgain: "JOIN-1"
            case .removalIgnored: "VIEW-5"
            case .masterAtOnce, .masterAfterGraceAndW, .masterUnpublished, .masterWithoutStorage,
                .masterThroughGaps:
                "VIEW-6"
            case .copiesUncompared: "COPY-1"
            case .lossUnrepaired: "COPY-2"
            case .neverAdoptedBySlot, .heldUnrecorded, .spentUnrecorded, .guestsForgotten, .cloneRemembered:
                "INC-1"
            case .unsettledPartition: "FAULT-2"
            case .holdEndsByNetOK, .netOKAtOnce, .holdStopsRemovals: "FAULT-3"
            case .staleVouchCounts: "FAULT-1"
            case .missingFileIsFirstStart, .formerIncarnationUnwatched: "INC-2"
            case .sequenceContinued: "INC-3"
            case .poolEndsCount: "FAULT-8"
            case .noticeIsProof: "FAULT-10"
            case .removedWithinLease: "FAULT-1"
            case .channelLimitSkipped, .limitCountsInHold: "FAULT-2"
            case .pairWaitsForEver: "FAULT-4"
            case .withdrawsWithGuests, .withdrawalUnrecorded: "LEAVE-5"
            case .restartUnmarked: "RESTART-1"
            case .restartNotInD: "RESTART-2"
            case .markClearedEarly: "RESTART-3"
            case .isolatedUnmarked, .bypassStartsAtOnce: "GATE-1"
            case .gateTakesDuration, .fedUnsealed: "GATE-2"
            case .returnReadsFirst, .returnWithoutViews: "GATE-3"
            case .certifiedBeforeRemoval, .gatedDeadEarly: "GATE-4"
            case .returnersNotAwaited, .isolatedHeardStays: "GATE-5"
            case .spareWithdraws, .openWithGuests, .leaseWithinOpening: "GATE-6"
            case .majorityIgnored, .stopsUndated, .anyCertificateStops, .agesEndAfterD, .onlyLastView,
                .onlyViewOfSlot, .unknownViewsSkipped, .joiningSlotStops, .onlySlotsStop:
                "DEAD-1"
            case .formingIgnoresMajority: "JOIN-4"
            case .halfIsMajority, .majorityUnlimited: "LEASE-Q"
            case .cloneIgnoresMajority, .formerPromisesForgotten: "INC-2"
            }
        }
    }
#endif
