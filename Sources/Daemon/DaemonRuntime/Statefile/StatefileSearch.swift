import ByteFormat
import Config
import Control
import DaemonAPI
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

/// Finds the pool's statefile before the engine starts, beginning at the last known location.
///
/// During a move, this host reports that it has stopped, waits, and then follows (decision 0055). One
/// thread owns the search.
struct StatefileSearch {
    enum Finding {
        /// The pool is here.
        case found(HeaderFound)
        /// This host waits for a move; the text says why.
        case stopped(String)
        /// The pool has moved; try the new location at once.
        case followed
        /// This host's copy of the pool configuration was out of date; the daemon must start again.
        case reconfigured
    }

    /// The location that is being tried.
    private(set) var statefile: StatefileSettings
    private let settings: DaemonSettings
    private var paths: PathSettings { settings.paths }
    private let log: DaemonLog
    private let keys: LiveKeys
    private let memory: @Sendable () -> StatefileMemory
    /// The configured statefile, until this host's record of a move has been verified.
    private var configured: StatefileSettings?
    /// The announced move for which this host waits, and since when.
    private var stopped: (id: RunNonce, since: MonotonicInstant)?
    /// Why the pool configuration could not be fetched, as it was last logged.
    private var reported: String?
    /// Whether the last move's note asks to enable high availability again.
    private var switchesOn = false

    /// Starts at the location of the last recorded move.
    ///
    /// If that record is unreadable, the search starts at the configured location. The old statefile points
    /// to the new one as long as it exists.
    init(
        _ settings: DaemonSettings,
        log: DaemonLog,
        keys: LiveKeys,
        memory: @escaping @Sendable () -> StatefileMemory = { StatefileMemory() }
    ) {
        self.settings = settings
        self.log = log
        self.keys = keys
        self.memory = memory
        do throws(OwnFileError) {
            statefile = try settings.followingMoves().statefile
            // A member's restarted daemon skips the verification: its record is current and time is short.
            // After a recovery, a former statefile that is back has no note.
            if statefile.movedFrom != nil, !settings.holdsNumber, settings.pool?.recovery == nil {
                configured = settings.statefile
            }
        } catch {
            statefile = settings.statefile
            log.note(.statefileMove, .error, "\(error); the statefile is looked for at \(statefile.path)")
        }
    }

    /// Whether this host has stopped for a move.
    var isMoving: Bool { stopped != nil }

    /// Makes one attempt; call it again until the statefile is found.
    mutating func look(_ authenticator: inout HMACAuthenticator) throws(StatefileError) -> Finding {
        if let pool = settings.pool, let order = memory().pending(for: pool) { return follow(order) }
        if let configured = configured.take(), FollowedMove.isPool(at: configured.source, keys) {
            stay(at: configured)
        }
        var device = try statefile.source.device(for: StatefileUse(.read, .tool))
        _ = try device.open(until: ToolTimeouts.deadline)
        let header = settings.naming(
            try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
        )
        // A member's restarted daemon is at most one step behind, and catches up while it runs.
        if settings.pool != nil, !settings.holdsNumber {
            do throws(ChangeRefusal) {
                if try PoolCatchUp.fetch(settings, from: statefile.source) != nil { return .reconfigured }
            } catch {
                // A daemon that waited here would hold the port that a new join needs.
                if error == PoolCatchUp.removal, (try? settings.configurations.retire()) != nil {
                    return .reconfigured
                }
                return refuse(error.text, reason: "pool-configuration")
            }
        }
        let reading = try device.readMoveNote(
            of: header,
            authenticator: &authenticator,
            until: ToolTimeouts.deadline
        )
        let found = HeaderFound(
            header: header,
            facts: device.facts,
            statefile: statefile,
            switchesOn: switchesOn || settings.pool?.recovery?.isOpen == true
        )
        let isChecked = settings.pool != nil && !settings.holdsNumber
        if reading == .none, !isChecked { return .found(found) }
        let look = try MoveLook.read(&device, header, authenticator: &authenticator)
        if isChecked, look.standing == .stay, let refusal = refusal(of: look.newest, header) {
            return refusal
        }
        if case .damaged = look.reading, look.newest.state == .disabled {
            // Safe to ignore: neither statefile can decide anything without every host.
            log.note(
                .statefileMove,
                .warning,
                "the note about a move on \(device.place) cannot be read; if other hosts are on another statefile, name"
                    + " that one in the configuration of this host"
            )
        }
        guard let note = look.note else { return .found(found) }
        switch look.standing {
        case .stay:
            stopped = nil
            return .found(found)
        case .stop(let missing):
            return try stop(for: note, missing: missing, look, header, &authenticator)
        case .follow:
            try follow(note, place: device.place)
            return .followed
        }
    }

    private mutating func refuse(_ text: String, reason: String) -> Finding {
        if text != reported { log.note(.waitingToJoin, .error, text, ["REASON": reason]) }
        reported = text
        return .stopped(text)
    }

    /// Why this host must not start from a statefile with this newest view.
    private mutating func refusal(of newest: View, _ header: StatefileHeader) -> Finding? {
        if let own = header.host(named: settings.host.name), settings.pool?.vacant.contains(own) == true {
            return .stopped(
                "the pool is being recovered without this host, which joins once the pool is armed"
            )
        }
        guard memory().isAhead(of: newest) else { return nil }
        return refuse(
            "the statefile \(statefile.path) is older than what this host knows (view \(newest.epoch), not"
                + " \(memory().epoch)), so it was restored from a snapshot or a replica. It is not used;"
                + " run 'holdfast pool"
                + " recover --statefile \(statefile.path)'",
            reason: "statefile-restored"
        )
    }

    /// Waits until the new statefile of a recovery has its configuration, which is the point of no return.
    private mutating func follow(_ order: RecoveryOrder) -> Finding {
        var next = statefile
        if let address = try? StatefileAddress(order.address) { next.follow(to: address) }
        // If the address is not recorded, the next run would look at the former statefile.
        if let found = try? PoolCatchUp.newer(than: settings, at: next.source),
            RecoveryRule.completes(order, found),
            keep(next.source.address), (try? settings.configurations.use(found)) != nil
        {
            return .reconfigured
        }
        return refuse(
            "this host has abandoned its statefile, and waits for a new one at \(order.address); if 'holdfast pool"
                + " recover' was interrupted, run it again",
            reason: "recovery"
        )
    }

    private mutating func stop(
        for note: MoveNote,
        missing: HostSet,
        _ look: MoveLook,
        _ header: StatefileHeader,
        _ authenticator: inout HMACAuthenticator
    ) throws(StatefileError) -> Finding {
        let now = BootClock().now()
        if stopped?.id != note.id {
            stopped = (note.id, now)
            switchesOn = note.switchesOn
            log.note(
                .statefileMove,
                .notice,
                "the pool's statefile moves from \(statefile.path) to \(note.address): this host stands by,"
                    + " and its VMs keep running"
            )
        }
        if let own = header.host(named: settings.host.name), missing.contains(own) {
            try sayStopped(for: note, as: own, look.slots[own.row], header, &authenticator)
        }
        if note.step == .announced, let since = stopped?.since, now - since > MoveTimeouts.takingBack {
            try takeBack(header, &authenticator)
        }
        let names = missing.map { header.hostNames[$0.row] }.joined(separator: ", ")
        let wait = names.isEmpty ? "the new one is being written" : "waiting for \(names) to stop using it"
        return .stopped(
            "the pool's statefile moves from \(statefile.path) to \(note.address); \(wait). 'holdfast"
                + " statefile move \(note.address)' resumes an interrupted move; otherwise the move is"
                + " cancelled after \(MoveTimeouts.takingBack)"
        )
    }

    /// Reports that this host has stopped, by writing the move's id as the nonce in its slot.
    ///
    /// The write uses the daemon's lock and the session of its rounds. So no write of an earlier run can
    /// follow it, and no engine of this host uses this statefile now or later.
    private func sayStopped(
        for note: MoveNote,
        as own: HostIndex,
        _ present: Slot?,
        _ header: StatefileHeader,
        _ authenticator: inout HMACAuthenticator
    ) throws(StatefileError) {
        let clock = BootClock()
        var device = try statefile.source.device(for: StatefileUse(.readWrite, .rounds))
        var lives = StaleWriteGuard(
            lockPath: paths.runDirectory + "/holdfastd.lock",
            bound: statefile.source.formerWritesBound(device.facts)
        )
        guard lives.isAlone(now: clock.now()) else { throw .formerProcess(path: statefile.path) }
        let deadline = ToolTimeouts.deadline
        _ = try device.open(until: deadline)
        while !lives.isOver(now: clock.now(), openPath: device.pathOfFormerWrites) {
            if let obstacle = lives.obstacle, clock.now() >= deadline {
                throw .notCarried(.formerWrites(obstacle), path: statefile.path)
            }
            clock.sleep(until: clock.now() + .milliseconds(50))
            _ = try device.open(until: deadline)
            device.settle(until: deadline)
        }
        var slot = present ?? Slot(emptyFor: own)
        slot.sequence += 1
        slot.incarnation.nonce = note.id
        slot.requests = PoolRequests()
        slot.ballotInstance = .zero
        try device.write(slot, to: header, authenticator: &authenticator)
        device.close()
        // The lock is held up to here.
        _ = lives.isAlone(now: clock.now())
    }

    private mutating func takeBack(
        _ header: StatefileHeader,
        _ authenticator: inout HMACAuthenticator
    ) throws(StatefileError) {
        var device = try statefile.source.device(for: StatefileUse(.readWrite, .tool))
        _ = try device.open(until: ToolTimeouts.deadline)
        try device.writeMoveNote(
            nil,
            to: header,
            authenticator: &authenticator,
            until: ToolTimeouts.deadline
        )
        stopped = nil
        log.note(
            .statefileMove,
            .warning,
            "the move to another statefile was interrupted: it is cancelled, and the pool stays on \(statefile.path)"
        )
    }

    /// Drops a stale move record and uses the configured statefile.
    private mutating func stay(at configured: StatefileSettings) {
        log.note(
            .statefileMove,
            .warning,
            "this host's record says that its pool moved from \(configured.path) to \(statefile.path), but"
                + " the statefile at \(configured.path) is still in use: the record is out of date (a"
                + " restored or copied \(paths.stateDirectory)?) and is dropped"
        )
        statefile = configured
        keep(configured.source.address)
    }

    private mutating func follow(_ note: MoveNote, place: String) throws(StatefileError) {
        guard let address = try? StatefileAddress(note.address) else {
            throw .notCarried(.unknownAddress(note.address), path: place)
        }
        let former = statefile.path
        switchesOn = note.switchesOn
        statefile.follow(to: address)
        stopped = nil
        log.note(.statefileMove, .notice, "the pool has moved from \(former) to the statefile \(address)")
        keep(address)
    }

    /// Records the pool's location; the configured location is equivalent to no record.
    @discardableResult
    private func keep(_ address: StatefileAddress) -> Bool {
        let record = CurrentStatefile(
            configured: statefile.configured,
            address: address,
            sinceUnixSeconds: WallClock.secondsSince1970
        )
        do throws(OwnFileError) {
            try record.write(in: paths.stateDirectory)
            return true
        } catch {
            log.note(
                .statefileMove,
                .error,
                "\(error): until it can be written, a restart of this daemon looks for the pool at"
                    + " \(statefile.configured) first"
            )
            return false
        }
    }
}
