import ByteFormat
import LinuxPlatform
import ManagerAPI
import MessageAuthentication
import PoolModel
import Statefile
import StatefileLayout

/// Performs the reads and writes of a move on the old and the new statefile.
struct StatefileMoving: ~Copyable {
    private let former: StatefileSource
    private let target: StatefileSource
    private let pool: MovingPool
    private var authenticator: HMACAuthenticator
    private let clock = BootClock()
    /// The header of the new statefile, once it is formatted.
    private var header: StatefileHeader?
    /// Names this move.
    private let id = RunNonce(KernelRandom.bits64() | 1)

    private static let pause = TimeSpan.milliseconds(100)

    init(
        from former: StatefileSource,
        to target: StatefileSource,
        pool: MovingPool,
        authenticator: consuming HMACAuthenticator
    ) {
        self.former = former
        self.target = target
        self.pool = pool
        self.authenticator = authenticator
    }

    /// The note of an interrupted move that the pool still waits for.
    ///
    /// Throws if the pool is already switching to the new statefile.
    mutating func cutOff() throws(CommandFailure) -> MoveNote? {
        let look = try look()
        switch look.standing {
        case .stay: return nil
        case .stop where look.note?.step == .announced: return look.note
        case .stop, .follow:
            throw CommandFailure(
                .refused,
                "the pool is already moving to \(look.note?.address ?? "another place"); repeat this command"
                    + " when 'holdfast status' shows that location"
            )
        }
    }

    /// Formats the new location and has every host test it.
    ///
    /// Without a `confirmation`, nothing is formatted.
    mutating func prepare(
        at place: String,
        size: MemorySize?,
        recordBytes: Int?,
        confirmation: Confirmation?
    ) throws {
        let present = try openFormer()
        guard present.geometry.moveNoteArea != nil else {
            throw CommandFailure(StatefileError.notCarried(.noRoomForNote, path: "\(former)"))
        }
        guard "\(target)".utf8.count <= MoveNote.addressLimit else {
            throw CommandFailure(.usage, "the address is longer than \(MoveNote.addressLimit) bytes")
        }
        let state = try carriedState()
        guard let confirmation else {
            return try pool.mustAllReach(StatefileTrial(address: "\(target)", generation: nil))
        }
        let formatting = FormatTarget(path: place, confirmation: confirmation)
        var plan = StatefilePlan(hostNames: present.hostNames, timing: present.timing)
        plan.largestD = present.largestD
        plan.hasConfiguration = present.geometry.hasConfiguration
        plan.majorityLease = present.majorityLease
        plan.poolCopyLimit = recordBytes ?? present.geometry.poolCopyBytes
        do {
            plan.mayDestroyContent = try formatting.mayDestroyContent(
                target,
                besides: present.generation,
                authenticator: &authenticator
            )
            try confirmation.ask(
                "The pool's statefile moves to \(target). High availability is off for a few seconds; the VMs"
                    + " keep running."
            )
            let bytes = try formatting.sizeOfNewFile(target, plan, wanted: size)
            var device = try target.device(for: StatefileUse(.exclusive, .tool, createByteCount: bytes))
            let made = try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
            device.close()
            do {
                guard
                    made.geometry.poolCopyBytes >= present.geometry.poolCopyBytes
                        || state.fits(made.geometry, generation: made.generation)
                else {
                    throw CommandFailure(
                        .badData,
                        "\(target) is too small: the largest pool record has \(state.largestPayloadBytes) bytes;"
                            + " nothing was changed"
                    )
                }
                let generation = made.generation.uuid
                try pool.mustAllReach(StatefileTrial(address: "\(target)", generation: generation))
            } catch {
                device.takeBackWhatWasMade(until: ToolTimeouts.deadline)
                throw error
            }
            header = made
        } catch let error as StatefileError {
            throw CommandFailure(error)
        }
    }

    /// Stops every host's use of the old statefile, copies the content, and commits the move.
    mutating func carryOver(within limit: TimeSpan, switchesOn: Bool) throws(CommandFailure) {
        guard let header else { preconditionFailure("the new statefile is made before the pool moves there") }
        let newest = try waitUntilDisabled()
        var note = MoveNote(
            announcing: id,
            after: newest.epoch,
            to: header.generation,
            at: "\(target)",
            switchesOn: switchesOn,
            unixSeconds: WallClock.secondsSince1970
        )
        let announcedAt = clock.now()
        try write(note)
        pool.teller.report("every host stops using \(former)")
        try waitUntilStopped(until: announcedAt + limit)
        pool.teller.report("everything in it is copied and read back")
        let state = try carriedState()
        do throws(StatefileError) {
            var device = try target.device(for: StatefileUse(.exclusive, .tool))
            try StatefileFormatter.carry(state, to: header, on: &device, authenticator: &authenticator)
        } catch {
            throw CommandFailure(error)
        }
        guard try look().note == note, clock.now() - announcedAt < MoveTimeouts.declaring else {
            throw CommandFailure(
                .timedOut,
                "the move took too long and was cancelled; the pool stays on \(former)"
            )
        }
        note.step = .moved
        try write(note)
    }

    /// Cancels the move, unless it is already committed.
    mutating func takeBack() {
        guard let look = try? look(), look.note?.id == id, look.note?.step == .announced else { return }
        do throws(CommandFailure) {
            try write(nil)
            pool.teller.report("the move is cancelled: the pool stays on \(former)")
        } catch {
            pool.teller.report(
                "the move could not be cancelled (\(error.message)); the hosts do that by themselves"
            )
        }
    }

    // MARK: the former statefile

    /// Waits until every host has adopted a view that says *disabled*, and is disarmed.
    private mutating func waitUntilDisabled() throws(CommandFailure) -> View {
        let deadline = clock.now() + .seconds(30)
        while clock.now() < deadline {
            let look = try look()
            let newest = look.newest
            // Hosts that wait for an interrupted move are also disarmed.
            let areDisarmed = look.slots.enumerated().allSatisfy { row, slot in
                guard !newest.vacant.contains(HostIndex(row)) else { return true }
                guard let slot else { return false }
                return slot.epoch == newest.epoch && slot.phase != .member && slot.phase != .leaving
            }
            if newest.state == .disabled, newest.epoch > .zero, areDisarmed { return newest }
            clock.sleep(until: clock.now() + StatefileMoving.pause)
        }
        throw CommandFailure(
            .timedOut,
            "not every host switched high availability off within 30 s; the pool stays on \(former)"
        )
    }

    private mutating func waitUntilStopped(until deadline: MonotonicInstant) throws(CommandFailure) {
        while true {
            let look = try look()
            guard case .stop(let missing) = look.standing else {
                throw CommandFailure(
                    .refused,
                    "somebody switched high availability on meanwhile; the pool stays on \(former)"
                )
            }
            if missing.isEmpty { return }
            guard clock.now() < deadline else {
                let header = try openFormer()
                let late = missing.map { header.name(ofRow: $0.row) }.joined(separator: ", ")
                throw CommandFailure(
                    .timedOut,
                    "\(late) did not stop using \(former) in time: is the host up, does holdfastd run there?"
                )
            }
            clock.sleep(until: clock.now() + StatefileMoving.pause)
        }
    }

    private mutating func openFormer() throws(CommandFailure) -> StatefileHeader {
        do throws(StatefileError) {
            var device = try former.device(for: StatefileUse(.read, .tool))
            _ = try device.open(until: ToolTimeouts.deadline)
            return try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
        } catch {
            throw CommandFailure(error)
        }
    }

    private mutating func look() throws(CommandFailure) -> MoveLook {
        do throws(StatefileError) {
            var device = try former.device(for: StatefileUse(.read, .tool))
            _ = try device.open(until: ToolTimeouts.deadline)
            let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
            return try MoveLook.read(&device, header, authenticator: &authenticator)
        } catch {
            throw CommandFailure(error)
        }
    }

    /// Reads the state to copy, with retries because a record reads as torn while it is being written.
    private mutating func carriedState() throws(CommandFailure) -> CarriedState {
        var attempts = 5
        while true {
            do throws(StatefileError) {
                var device = try former.device(for: StatefileUse(.read, .tool))
                _ = try device.open(until: ToolTimeouts.deadline)
                return try CarriedState.read(&device, authenticator: &authenticator)
            } catch {
                attempts -= 1
                guard case .notCarried = error, attempts > 0 else { throw CommandFailure(error) }
                clock.sleep(until: clock.now() + StatefileMoving.pause)
            }
        }
    }

    private mutating func write(_ note: MoveNote?) throws(CommandFailure) {
        do throws(StatefileError) {
            var device = try former.device(for: StatefileUse(.readWrite, .tool))
            _ = try device.open(until: ToolTimeouts.deadline)
            let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
            try device.writeMoveNote(
                note,
                to: header,
                authenticator: &authenticator,
                until: ToolTimeouts.deadline
            )
        } catch {
            throw CommandFailure(error)
        }
    }
}
