// `StateCodable` conformances for the records that hosts exchange and for death certificates.

extension FenceReasonText: StateCodable {
    /// Codes the count, then eight bytes per word.
    public mutating func code(in coder: inout StateCoder) {
        var byteCount = UInt8(count)
        coder.code(&byteCount)
        if Int(byteCount) > FenceReasonText.limit { coder.refuse() }
        var text = FenceReasonText()
        for place in 0..<FenceReasonText.limit / 8 {
            var word: UInt64 = 0
            for index in 0..<8 where place * 8 + index < count {
                word |= UInt64(self[place * 8 + index]) << UInt64(8 * index)
            }
            coder.code(&word)
            for index in 0..<8 where place * 8 + index < Int(byteCount) {
                text.append(UInt8(truncatingIfNeeded: word >> UInt64(8 * index)))
            }
        }
        self = text
    }
}

extension PoolRequests: StateCodable {
    /// Codes every request.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&asksOut)
        coder.code(&asksMaster, blank: HostIndex(0))
        coder.code(&asksDisable)
        coder.code(&asksEnable)
    }
}

extension Slot: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&owner)
        coder.code(&sequence, .slots, of: owner)
        coder.code(&incarnation)
        coder.code(&phase)
        coder.code(&epoch)
        coder.code(&certainlyDead)
        coder.code(&grace)
        coder.code(&watchdog)
        coder.code(&ballotInstance)
        coder.code(&netOK)
        coder.code(&hold)
        coder.code(&lateWriteWaitOver)
        coder.code(&hasGuests)
        coder.code(&isOnlyIncarnation)
        coder.code(&isGoing)
        coder.code(&weight)
        coder.code(&recentRemovals)
        coder.code(&selfFences)
        coder.code(&lastFence)
        var word = UInt64(featureLevel) | UInt64(release.rawValue) << 16 | UInt64(configuration) << 32
        coder.code(&word)
        featureLevel = UInt16(truncatingIfNeeded: word)
        release = Release(UInt16(truncatingIfNeeded: word >> 16))
        configuration = UInt32(word >> 32)
        coder.code(&requests)
        coder.code(&hears)
        coder.code(&vouches)
        coder.code(&grantAges)
        coder.code(&fenceReason)
        coder.code(&origin)
    }
}

extension SlotOrigin: StateCodable {
    /// Codes address and machine.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&address)
        coder.code(&machine)
    }
}

extension ViewEntry: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&number)
        var bits = standing.rawValue | (isVacant ? 8 : 0) | (isUnguarded ? 4 : 0) | (isGated ? 16 : 0)
        coder.code(&bits)
        (isVacant, isUnguarded, isGated) = (bits & 8 != 0, bits & 4 != 0, bits & 16 != 0)
        if let found = HostStanding(rawValue: bits & ~28) { standing = found } else { coder.refuse() }
        coder.code(&reason)
        coder.code(&removedIn)
    }
}

extension View: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&epoch)
        coder.code(&state)
        coder.code(&configuration)
        coder.code(&levelAndMark)
        coder.code(&master, blank: HostIndex(0))
        coder.code(&entries)
    }
}

extension BallotRecord: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&owner)
        coder.code(&run)
        coder.code(&sequence, .ballots, of: owner)
        coder.code(&instance)
        coder.code(&mbal)
        coder.code(&bal)
        coder.code(&proposal)
        coder.code(&decided)
    }
}

extension BallotWrite: StateCodable {
    /// Codes sub-block and record.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&subBlock)
        coder.code(&record)
    }
}

extension SlotReading: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&verdict)
        coder.code(&fingerprint, .slots, of: slot.owner)
        coder.code(&slot)
    }
}

extension BallotReading: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&validCount)
        coder.code(&newestSubBlock)
        coder.code(&newest)
    }
}

extension RoundRequest: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&id)
        coder.code(&slot, blank: Slot(emptyFor: HostIndex(0)))
        coder.code(
            &ballot,
            blank: BallotWrite(subBlock: 0, record: BallotRecord(formattedFor: HostIndex(0)))
        )
        coder.code(&readsBallots)
        coder.code(&rowLimit)
        coder.code(&yields)
        coder.code(&restartsLateWriteWait)
        coder.code(&replaced, blank: SlotMark(Slot(emptyFor: HostIndex(0))))
    }
}

extension SlotMark: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&incarnation)
        coder.code(&sequence, .slots)
        coder.code(&phase)
        coder.code(&origin)
    }
}

extension Echo {
    /// Codes every field of an echo to `host`.
    fileprivate mutating func code(in coder: inout StateCoder, to host: HostIndex) {
        coder.code(&kind)
        coder.code(&number)
        coder.code(&nonce)
        coder.code(&sequence, .heartbeats, of: host)
    }
}

extension Heartbeat: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&sender)
        coder.code(&incarnation)
        coder.code(&sequence, .heartbeats, of: sender)
        coder.code(&phase)
        coder.code(&epoch)
        coder.code(&isRoundOld)
        coder.code(&isStorageLost)
        coder.code(&wantsGrant)
        coder.code(&netOK)
        coder.code(&hold)
        coder.code(&isGoing)
        coder.code(&mayForgetUnguarded)
        coder.code(&isIsolated)
        coder.code(&acknowledgedSlot, .slots, of: sender)
        coder.code(&certainlyDead)
        for row in 0..<coder.rowCount {
            let host = HostIndex(row)
            echoes[host].code(in: &coder, to: host)
        }
        coder.code(&view, blank: .zero)
    }
}

extension DeathCertificate: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&host)
        coder.code(&number)
        coder.code(&clause)
        coder.code(&issuedAt)
        coder.code(&evidenceFrom)
        coder.code(&bound)
        coder.code(&removedIn)
    }
}
