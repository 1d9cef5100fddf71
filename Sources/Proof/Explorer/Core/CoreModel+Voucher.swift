import LivesetEngine
import PoolModel

// The voucher Q: what it hears, what it promises, its rounds, its daemon.
extension CoreModel {
    mutating func moveVoucher(_ state: CoreState) {
        moveHearing(state)
        if !plan.isReduced { moveGrant(state) }
        moveVoucherIncarnation(state)
    }

    /// A heartbeat of the victim arrives, however late; the victim sends at every tick.
    private mutating func moveHearing(_ state: CoreState) {
        guard state.lease > 0, state.voucherAdopted == 0 || state.pendingGrant > 0 else { return }
        for age in 0..<state.heard {
            var after = state
            after.heard = age
            after.hasGranted = 0
            // Receiving now and granting later is equivalent to receiving a delayed heartbeat.
            if plan.isReduced { moveGrant(after) } else { add(.hears, after) }
        }
    }

    private mutating func moveGrant(_ state: CoreState) {
        if state.pendingGrant > 0 {
            // Protocol hole H12: the grant combines a new sequence with the time of an old check.
            guard state.heard < UInt8(plan.grace), state.hasGranted == 0 else { return }
            var after = state
            promise(&after)
            after.promise = min(state.promise, state.pendingGrant - 1)
            after.pendingGrant = 0
            add(.fillsGrant, after)
            return
        }
        guard state.heard < UInt8(plan.grace) else { return }
        if plan.majorityLease > 0, deciders.saysAllLost(voucher(state)) {
            var after = state
            after.promise = 0
            after.allLost = state.allLost == 0 ? state.heard + 1 : min(state.allLost, state.heard + 1)
            add(.saysAllLost, after)
        }
        guard deciders.grants(voucher(state)) else { return }
        var after = state
        if plan.slips.contains(.checkBeforeEvidence) {
            after.pendingGrant = 1
            add(.checksForGrant, after)
            return
        }
        promise(&after)
        add(.grants, after)
    }

    /// Composes a grant, whose content is then fixed no matter when it arrives.
    private func promise(_ state: inout CoreState) {
        state.hasGranted = 1
        state.promise = 0
        let age = plan.slips.contains(.grantDatedWhenSent) ? 0 : state.heard
        state.grant = state.grant == 0 ? age + 1 : min(state.grant, age + 1)
    }

    private func voucher(_ state: CoreState) -> VoucherState {
        let isLive = state.good < UInt8(plan.storageTimeout) || plan.slips.contains(.grantWithoutStorage)
        let ignoresDisk = plan.slips.contains(.vouchNotOnDisk)
        let underWay: Bool? = state.voucherRound > 0 ? state.voucherWrite.vouches == 1 : nil
        return VoucherState(
            isStorageLive: isLive,
            isLateWriteWaitOver: state.inLateWriteWait == 0 || plan.slips.contains(.lateWriteWaitSkipped),
            hasAdoptedRemoval: state.voucherAdopted == 1,
            hasGrantedSequence: state.hasGranted == 1,
            isVouchAcknowledged: state.isVouchOnDisk == 1 || ignoresDisk,
            slotUnderWayVouches: ignoresDisk ? nil : underWay
        )
    }

    private mutating func moveVoucherIncarnation(_ state: CoreState) {
        if state.voucherAdopted == 0 {
            var after = state
            after.voucherAdopted = 1
            add(.voucherAdopts, after)
        }
        // After the adoption, or once the lease is over, a restart could only make the certifier wait longer.
        if plan.voucherRestarts, state.voucherAdopted == 0, state.lease > 0 {
            var after = state
            giveUpVoucherRound(&after)
            (after.heard, after.hasGranted) = (UInt8(plan.grace), 0)
            (after.good, after.isVouchOnDisk) = (UInt8(plan.storageTimeout), 0)
            after.promise = plan.slips.contains(.startIsNoPromise) ? UInt8(plan.oldest) : 0
            after.inLateWriteWait = 1
            after.pendingGrant = 0
            add(.voucherRestarts, after)
        }
        if state.inLateWriteWait == 1 {
            // A write that has not landed by now never lands.
            var after = state
            after.inLateWriteWait = 0
            after.voucherLate = .nothing
            add(.lateWriteWaitEnds, after)
        }
    }

    mutating func moveVoucherDisk(_ state: CoreState) {
        moveVoucherRound(state)
        guard state.voucherLate.exists else { return }
        var after = state
        after.voucherDisk = state.voucherLate
        after.voucherLate = .nothing
        add(.voucherLateWriteLands, after)
    }

    private mutating func moveVoucherRound(_ state: CoreState) {
        var after = state
        if state.voucherRound == 0 {
            // Without the lease, a slot of the old epoch could only delay the certifier. A reduced search
            // writes a slot of the new epoch just when the certifier reads it, so its age is exact.
            guard state.voucherAdopted == 0 ? state.lease > 0 : !plan.isReduced else { return }
            after.voucherRound = 1
            after.voucherRoundHasLanded = 0
            after.voucherWrite = VoucherContent(rank: newestRank(state) + 1)
            if state.voucherAdopted == 1 {
                after.voucherWrite.showsRemoval = 1
                after.voucherWrite.age = state.promise
                add(.voucherStartsWrite, after)
                return
            }
            // A slot without the vouch only ends the granting.
            if !plan.isReduced || plan.slips.contains(.voucherTermDropped) { add(.voucherStartsWrite, after) }
            after.voucherWrite.vouches = 1
            add(.voucherStartsWrite, after)
            return
        }
        if state.voucherRoundHasLanded == 0 {
            after.voucherDisk = state.voucherWrite
            after.voucherRoundHasLanded = 1
            // Completing the round at once lets the voucher grant earliest.
            if plan.isReduced { completeVoucherRound(&after) }
            add(.voucherWriteLands, after)
        } else {
            completeVoucherRound(&after)
            add(.voucherRoundCompletes, after)
        }
        after = state
        giveUpVoucherRound(&after)
        add(.voucherGivesUp, after)
    }

    private func completeVoucherRound(_ state: inout CoreState) {
        state.good = min(state.good, state.voucherRound - 1)
        state.isVouchOnDisk = state.voucherWrite.vouches
        (state.voucherRound, state.voucherRoundHasLanded, state.voucherWrite) = (0, 0, .nothing)
    }

    func newestRank(_ state: CoreState) -> UInt8 {
        var newest = max(state.voucherSeen.rank, state.voucherDisk.rank)
        if state.voucherNewest.exists { newest = max(newest, state.voucherNewest.rank) }
        if state.voucherSample.exists { newest = max(newest, state.voucherSample.rank) }
        if state.voucherLate.exists { newest = max(newest, state.voucherLate.rank) }
        return newest
    }
}
