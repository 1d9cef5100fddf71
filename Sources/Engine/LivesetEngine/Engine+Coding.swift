public import PoolModel

// Codes the engine's whole state as words, for flight recording checkpoints and state hashes.
//
// `settings` and `start` are not included, because they never change after `init`.
extension Engine {
    /// Codes everything that a step can change.
    ///
    /// Decoding another engine's words makes this engine behave identically, if both were created with the
    /// same settings, start and instant. After invalid words (`isPutBackWhole` is false) the engine must not
    /// be used.
    public mutating func code(in coder: inout StateCoder) {
        codeHost(in: &coder)
        for row in peers.indices { coder.code(&peers[row]) }
        coder.code(&departures)
        coder.code(&majority)
        codeViews(in: &coder)
        coder.code(&round)
        coder.code(&lease)
        coder.code(&partition)
        coder.code(&mastership)
        coder.code(&sends)
        coder.code(&nextHeartbeatAt)
        coder.code(&wantsHeartbeat)
        coder.code(&published)
        coder.code(&fence)
        coder.code(&reported)
    }

    private mutating func codeHost(in coder: inout StateCoder) {
        coder.code(&timing)
        coder.code(&lifecycle)
        coder.code(&incarnation)
        coder.code(&isLeaving)
        coder.code(&hasGuests)
        coder.code(&isEmpty)
        coder.code(&wantsRestart)
        coder.code(&restart)
        coder.code(&gate)
        coder.code(&isReturning)
        coder.code(&isQuarantined)
        coder.code(&aloneSince, blank: .distantPast)
        coder.code(&file, blank: PersistedIncarnation(boot: .none, number: .none, mark: .taken))
        coder.code(&isFileOwn)
        coder.code(&fileWrites)
        coder.code(&watch)
        coder.code(&replaced, blank: SlotMark(Slot(emptyFor: own)))
        coder.code(&heardAs)
        coder.code(&isPlaceProved)
        coder.code(&isFormerIncarnationCleared)
        coder.code(&formsByForceAfter, blank: .zero)
        coder.code(&requests)
        coder.code(&configuration)
        coder.code(&change, blank: .blank)
        coder.code(&health)
        coder.code(&hasNoLinks)
        coder.code(&spared)
        coder.code(&watchdog)
        coder.code(&nextArmingAt)
        coder.code(&lastFence)
        coder.code(&fenceReason)
    }

    private mutating func codeViews(in coder: inout StateCoder) {
        coder.code(&adopted)
        coder.code(&members)
        coder.code(&removed)
        coder.code(&known)
        coder.code(&knownAt)
        coder.code(&firstAdoptedAt)
        coder.code(&adoptedAt)
        coder.code(&book)
        coder.code(&proposer)
        coder.code(&desiredSince, blank: .distantPast)
        coder.code(&formableSince, blank: .distantPast)
        coder.code(&joinsWaitUntil)
        coder.code(&jitter)
    }
}

extension RoundState: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&id, .rounds)
        coder.code(&isInFlight)
        coder.code(&slot, blank: Slot(emptyFor: HostIndex(0)))
        coder.code(&stage)
        coder.code(&hasBallot)
        coder.code(&shortIn)
        coder.code(&startedAt)
        coder.code(&isWanted)
        coder.code(&slotSequence, .slots)
        coder.code(&acknowledgedSlot, .slots)
        coder.code(&acknowledgedNumber)
        coder.code(&hasSurveyed)
        coder.code(&lastGood)
        coder.code(&lastGoodCompleted)
        coder.code(&lastGoodReadIssued)
        coder.code(&gapEndedAt)
        coder.code(&outageEndedAt)
        coder.code(&certificateDueAt)
        coder.code(&goodSince)
        coder.code(&lastBallotsRead)
        coder.code(&sawFlag)
        coder.code(&unsettled)
        coder.code(&isLateWriteWaitOver)
        coder.code(&hadGoodAfterLateWriteWait)
        coder.code(&restartsLateWriteWait)
        coder.code(&acknowledgedVouches)
        coder.code(&mismatchSince, blank: .distantPast)
        coder.code(&history)
        coder.code(&isDivided)
        coder.code(&wentBackAt)
        coder.code(&lastEndedAt)
        coder.code(&lastWrite)
        coder.code(&lastRead)
    }
}

extension PublishedRow: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&heard)
        coder.code(&vouched)
        coder.code(&netOK)
        coder.code(&epoch)
        coder.code(&phase)
        coder.code(&hold)
    }
}

extension LastAnnounced: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&phase)
        coder.code(&storageLive)
        coder.code(&hadStorage)
        coder.code(&netOK)
        coder.code(&hold)
        coder.code(&acting)
        coder.code(&ground)
        coder.code(&obstacle)
        coder.code(&obstacleHosts)
        coder.code(&mismatch)
        coder.code(&otherIncarnation)
        coder.code(&elsewhere)
        coder.code(&otherWriter)
    }
}

extension FenceProgress: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&reason)
        coder.code(&startedAt)
        coder.code(&tombstonesSent)
        coder.code(&isTombstoneDue)
        coder.code(&hasFired)
        coder.code(&isSpent)
        coder.code(&isSpendPending)
        coder.code(&isUnguarding)
        coder.code(&isUnguardedWritten)
        coder.code(&isUnguardedInView)
        coder.code(&hasHandedLease)
        coder.code(&isShutdown)
        coder.code(&isWithdrawal)
    }
}

extension WatchdogState: StateCodable {
    /// Codes the state (0 closed, 1 opening, 2 open), then the timeout.
    mutating func code(in coder: inout StateCoder) {
        var code: UInt8
        var timeout = TimeSpan.zero
        switch self {
        case .closed: code = 0
        case .opening: code = 1
        case .open(let readBack): (code, timeout) = (2, readBack)
        }
        coder.code(&code)
        coder.code(&timeout)
        switch code {
        case 0: self = .closed
        case 1: self = .opening
        case 2: self = .open(timeout)
        default: coder.refuse()
        }
    }
}
