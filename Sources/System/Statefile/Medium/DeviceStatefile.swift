package import ByteFormat
import LinuxPlatform
import NodeRuntime
package import PoolModel
package import StatefileLayout

/// The statefile on a device of any transport, as the storage loop sees it (section 10).
///
/// After an error the device is reopened before the next round, which picks up a device that came back. The
/// header is then checked again, because the path may now lead to another statefile. A hung call blocks only
/// the storage thread, and `report.activity` shows since when.
///
/// A sub-block whose write may still land is *unsettled*. It stays so until its waiting time is over and the
/// device confirms that no write of this process can land ([VIEW-3]).
package struct DeviceStatefile<Device: StatefileDevice & ~Copyable>: StatefilePort, ~Copyable {
    private var device: Device
    private let own: HostIndex
    private let codec: StatefileCodec
    private let ioDeadline: TimeSpan
    private let report: StatefileProgress
    private let clock = BootClock()
    private var staleWrites: StaleWriteGuard
    private var deadline = MonotonicInstant(nanoseconds: 0)
    private var isUsable = false
    private var hasFailed = false
    private var hadError = false
    private var isLateWriteWaitReported = false
    private var isPathReported = false

    private var latePlaces = LatePlaces(count: StatefileShape.ballotSubBlocks)
    /// A bit for each of this host's sub-blocks with a write that may still land.
    package var unsettledSubBlocks: UInt8 { latePlaces.bits }

    /// A port for the statefile on `device` whose header gave `codec`.
    ///
    /// The port opens the device at the first round. `ioDeadline` is `Timing.ioDeadline`.
    package init(
        device: consuming Device,
        own: HostIndex,
        codec: StatefileCodec,
        ioDeadline: TimeSpan,
        staleWrites: consuming StaleWriteGuard,
        report: StatefileProgress
    ) {
        precondition(own.row < codec.geometry.hostCount, "a host of the statefile is in its host table")
        self.device = device
        self.own = own
        self.codec = codec
        self.ioDeadline = ioDeadline
        self.staleWrites = staleWrites
        self.report = report
    }

    /// Opens the device if necessary, and checks that it still holds the same generation.
    ///
    /// Each request has the I/O deadline, if the transport has timeouts. After a failure, the rest of the
    /// round has only what is left of it.
    package mutating func prepareRound(now: MonotonicInstant) {
        report.begin(.opening, at: now)
        reopen(until: now + ioDeadline)
        if unsettledSubBlocks != 0 {
            device.settle(until: clock.now() + ioDeadline / 2)
            if !device.lateWrites.mayLand { latePlaces.settle(now: now) }
        }
        deadline = clock.now() + ioDeadline
    }

    /// Writes this host's slot.
    package mutating func writeSlot(_ record: borrowing AlignedBuffer, byteCount: Int) -> WriteOutcome {
        guard isUsable else { return .failed }
        report.begin(.writingSlot, at: clock.now())
        let before = device.lateWrites.givenUpCount
        do throws(StatefileError) {
            let offset = codec.geometry.slot(of: own).lowerBound
            try device.write(record, byteCount: byteCount, offsetBytes: offset, until: deadline)
            deadline = clock.now() + ioDeadline
            return .succeeded
        } catch {
            fail(error)
            return device.lateWrites.givenUpCount == before ? .failed : .unknown
        }
    }

    /// Writes one of this host's ballot sub-blocks.
    ///
    /// A successful write may leave a duplicate in flight on an abandoned path. The sub-block is then
    /// unsettled too.
    package mutating func writeBallot(
        _ record: borrowing AlignedBuffer,
        byteCount: Int,
        subBlock: Int
    ) -> WriteOutcome {
        // While the path is not open nothing is issued, so nothing can land.
        guard isUsable else { return .failed }
        precondition(byteCount == codec.geometry.ballotBytes, "a ballot record fills its sub-block")
        report.begin(.writingBallot, at: clock.now())
        guard staleWrites.recordWriteUnderWay() else { return .failed }
        let before = device.lateWrites.givenUpCount
        defer {
            if device.lateWrites.givenUpCount != before {
                latePlaces.add(subBlock, now: clock.now(), wait: device.lateWrites.wait)
            }
            staleWrites.recordWrites(mayLandUntil: latePlaces.latestEnd)
        }
        do throws(StatefileError) {
            try device.writeBallot(record, codec.geometry, owner: own, subBlock: subBlock, until: deadline)
            deadline = clock.now() + ioDeadline
            return .succeeded
        } catch {
            fail(error)
            return device.lateWrites.givenUpCount == before ? .failed : .unknown
        }
    }

    /// Reads this host's slot.
    package mutating func readOwnSlot(into record: inout AlignedBuffer, byteCount: Int) -> Bool {
        readSlots(from: codec.geometry.slot(of: own).lowerBound, into: &record, byteCount: byteCount)
    }

    /// Reads the first slots in one request.
    package mutating func readSlots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
        readSlots(from: codec.geometry.slotArea.lowerBound, into: &area, byteCount: byteCount)
    }

    private mutating func readSlots(
        from offset: Int,
        into area: inout AlignedBuffer,
        byteCount: Int
    ) -> Bool {
        guard isUsable else { return false }
        report.begin(.readingSlots, at: clock.now())
        do throws(StatefileError) {
            try device.read(offsetBytes: offset, byteCount: byteCount, into: &area, until: deadline)
            deadline = clock.now() + ioDeadline
            return true
        } catch {
            fail(error)
            return false
        }
    }

    /// Reads the ballot sub-blocks of the first rows.
    package mutating func readBallots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
        guard isUsable else { return false }
        let rowCount = byteCount / codec.geometry.ballotRowBytes
        report.begin(.readingBallots, at: clock.now())
        do throws(StatefileError) {
            try device.readBallots(codec.geometry, rowCount: rowCount, into: &area, until: deadline)
            deadline = clock.now() + ioDeadline
            return true
        } catch {
            fail(error)
            return false
        }
    }

    /// Whether VIEW-3's late-write wait is over.
    package mutating func formerIncarnationsSettled(now: MonotonicInstant) -> Bool {
        report.begin(.idle, at: now)
        let isOver = staleWrites.isOver(now: now, openPath: device.pathOfFormerWrites)
        if !isOver || !isLateWriteWaitReported {
            let obstacle = staleWrites.obstacle
            report.update { $0.lateWriteWait = obstacle }
            isLateWriteWaitReported = isOver
        }
        recordOpenPath(isLateWriteWaitOver: isOver)
        recordEndOfRound()
        return isOver
    }

    package mutating func restartLateWriteWait(now: MonotonicInstant) {
        staleWrites.restart(now: now)
        device.resetTakeover()
    }

    // MARK: opening

    private mutating func reopen(until deadline: MonotonicInstant) {
        hasFailed = false
        do throws(StatefileError) {
            if device.endsFormerSession, !staleWrites.isAlone(now: clock.now()) {
                throw .formerProcess(path: device.place)
            }
            guard try device.open(until: deadline) || !isUsable else { return }
            isUsable = false
            try device.check(codec, until: clock.now() + ioDeadline)
            isUsable = true
            let facts = device.facts
            report.update { content in
                content.isOpen = true
                content.facts = facts
            }
        } catch {
            isUsable = false
            fail(error)
            device.close()
        }
    }

    /// Records an error; the round continues, because a device that rejects writes may still be readable.
    private mutating func fail(_ error: StatefileError) {
        hasFailed = true
        hadError = true
        report.update { content in
            content.isOpen = false
            content.error = error
        }
    }

    /// Reports a path that blocks ballot writes again after the late-write wait has ended.
    private mutating func recordOpenPath(isLateWriteWaitOver: Bool) {
        let path = isLateWriteWaitOver ? device.pathOfFormerWrites : nil
        guard path != nil || isPathReported else { return }
        isPathReported = path != nil
        report.update { $0.openPath = path }
    }

    private mutating func recordEndOfRound() {
        guard hadError, isUsable, !hasFailed else { return }
        hadError = false
        report.update { content in
            content.isOpen = true
            content.error = nil
            content.reopenCount += 1
        }
    }
}
