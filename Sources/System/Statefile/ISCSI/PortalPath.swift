import Glibc
import LinuxPlatform
import PoolModel

/// Sets up, checks, monitors and reconnects the session over one portal.
///
/// The device drives this state machine on each turn of its loop. `advance` never waits, so a dead portal
/// does not delay the others.
final class PortalPath {
    /// The stage of session setup.
    private enum Step {
        case none
        case connecting
        case loggingIn
        case testing(triesLeft: Int)
        case inquiring
        case readingSerial
        case readingNames
        case readingCapacity
        case readingModes
        case readingLimits
        case ready
    }

    let portal: SocketAddress
    let figures: PathFigures
    private let address: ISCSIAddress
    private let login: ISCSILogin
    private let needsWrites: Bool
    private let clock = BootClock()
    /// The timeout for each step of session setup.
    private let span: TimeSpan

    private var step = Step.none
    private var stepDeadline = MonotonicInstant(nanoseconds: 0)
    private var retryAt = MonotonicInstant(nanoseconds: 0)
    private var probedAt = MonotonicInstant(nanoseconds: 0)
    private var connection: ISCSIConnection?
    /// What the unit has reported over this portal.
    private(set) var unit = UnitFacts()
    /// The last error; nil while the session is healthy.
    private(set) var error: ISCSIError?
    /// How often the session failed, or could not be made.
    private var failureCount = 0
    private var markedFailureCount = 0
    /// Whether a login has succeeded in this run, which ends the commands of former runs on this portal.
    var isTakenOver = false
    /// Whether a write of this run was given up here, and no login has succeeded since.
    private(set) var hasLateWrites = false

    /// The delay before a failed session is retried.
    private static let pause = TimeSpan.milliseconds(200)
    /// The delay before a wrong unit is checked again.
    private static let longPause = TimeSpan.seconds(5)
    /// How often a standby session is probed.
    private static let probeInterval = TimeSpan.seconds(1)
    private static let testLimit = 8

    init(address: ISCSIAddress, portal: SocketAddress, login: ISCSILogin, needsWrites: Bool, span: TimeSpan) {
        self.address = address
        self.portal = portal
        self.login = login
        self.needsWrites = needsWrites
        self.span = span
        figures = PathFigures(name: "\(portal)")
    }

    /// Whether I/O can go over this portal.
    var isReady: Bool { if case .ready = step { true } else { false } }

    /// Whether setup is in progress and the target is answering, so that the next answer is due soon.
    var isNearlyReady: Bool {
        switch step {
        case .none, .connecting, .ready: false
        case .loggingIn, .testing, .inquiring, .readingSerial, .readingNames, .readingCapacity, .readingModes,
            .readingLimits:
            true
        }
    }

    /// Whether session setup is in progress.
    var isUnderWay: Bool { connection != nil && !isReady }

    /// When `advance` is next due if no data arrives.
    var nextTimer: MonotonicInstant {
        switch step {
        case .none: retryAt
        case .ready:
            connection?.probe.isBusy == true && connection?.call.isBusy == false
                ? stepDeadline : .distantFuture
        case .connecting, .loggingIn, .testing, .inquiring, .readingSerial, .readingNames, .readingCapacity,
            .readingModes, .readingLimits:
            stepDeadline
        }
    }

    /// Failures from now on are counted for `hasFailedSinceMark`.
    func mark() { markedFailureCount = failureCount }

    /// Whether the session failed, or could not be made, since `mark`.
    var hasFailedSinceMark: Bool { failureCount != markedFailureCount }

    /// What the device polls for.
    func pollEntry() -> pollfd {
        switch connection {
        case .some(let connection): connection.pollEntry()
        case nil: pollfd(fd: -1, events: 0, revents: 0)
        }
    }

    /// Handles the socket's poll events.
    func serve(_ revents: Int16) {
        guard let isWell = connection?.serve(revents), !isWell else { return }
        // Answers that arrived before the connection ended are still processed first.
        isBroken = true
    }

    /// Whether the connection has ended; the waiting caller, or else `advance`, then closes the session.
    private(set) var isBroken = false

    /// The library's last error message.
    var words: String {
        switch connection {
        case .some(let connection): connection.lastError()
        case nil: "closed"
        }
    }

    // MARK: session setup

    /// Advances as far as possible without waiting.
    ///
    /// `expected` is the identity that the unit must have, or nil if it is not known yet.
    func advance(expected: UnitIdentity?, hasPolled: Bool) {
        let now = clock.now()
        switch step {
        case .none:
            if now >= retryAt { begin(now) }
        case .ready:
            watch(now, hasPolled: hasPolled)
        case .connecting, .loggingIn, .testing, .inquiring, .readingSerial, .readingNames, .readingCapacity,
            .readingModes, .readingLimits:
            while let end = connection?.call.consumeEnd(), end != .waiting, !isReady {
                guard handle(end, expected) else { return }
            }
            guard !isReady else { return }
            if isBroken { return failStep() }
            if now >= stepDeadline { giveUp(.timedOut(stage, after: span)) }
        }
    }

    private var stage: ISCSIStep {
        switch step {
        case .none, .connecting: .connecting
        case .loggingIn: .loggingIn
        case .testing, .inquiring, .readingSerial, .readingNames, .readingCapacity, .readingModes,
            .readingLimits,
            .ready:
            .asking
        }
    }

    private func begin(_ now: MonotonicInstant) {
        let session = login.sessionID(portal: portal)
        guard let made = ISCSIConnection(login, target: address.target, session: session) else {
            return giveUp(.noMemory)
        }
        unit = UnitFacts()
        isBroken = false
        connection = consume made
        figures.record(.connecting, at: now)
        enter(.connecting)
    }

    /// Starts the request of a step.
    private func enter(_ next: Step) {
        step = next
        stepDeadline = clock.now() + span
        let lun = Int32(address.lun)
        switch next {
        case .none: break
        case .connecting: connection?.startConnecting(to: portal)
        case .loggingIn: connection?.startLogin()
        case .testing: if let call = connection?.call { connection?.startTest(lun: lun, call) }
        case .inquiring: connection?.startInquiry(lun: lun, page: nil)
        case .readingSerial: connection?.startInquiry(lun: lun, page: 0x80)
        case .readingNames: connection?.startInquiry(lun: lun, page: 0x83)
        case .readingCapacity: connection?.startCapacity(lun: lun)
        case .readingModes: connection?.startModes(lun: lun)
        case .readingLimits: connection?.startInquiry(lun: lun, page: 0xB0)
        case .ready:
            error = nil
            probedAt = clock.now()
            figures.record(.standby, at: probedAt)
        }
    }

    /// Handles the outcome of a step; false if the session was given up.
    private func handle(_ end: ISCSICall.End, _ expected: UnitIdentity?) -> Bool {
        switch (step, end) {
        case (.connecting, .good): enter(.loggingIn)
        case (.loggingIn, .good):
            // The login ended the former session of this name and all its commands in flight.
            isTakenOver = true
            hasLateWrites = false
            enter(.testing(triesLeft: PortalPath.testLimit))
        case (.testing, .good): enter(.inquiring)
        case (.testing(let tries), .check(let sense))
        where tries > 0 && [.again, .anew].contains(sense.verdict):
            // The unit reports each event from before this session once.
            enter(.testing(triesLeft: tries - 1))
        case (.inquiring, .good):
            guard acceptsType() else { return false }
            enter(.readingSerial)
        case (.readingSerial, .good):
            unit.identity.parseSerial(answer)
            enter(.readingNames)
        case (.readingNames, .good):
            unit.identity.parseDesignators(answer)
            enter(.readingCapacity)
        // These pages are optional.
        case (.readingSerial, .check): enter(.readingNames)
        case (.readingNames, .check): enter(.readingCapacity)
        case (.readingCapacity, .good):
            _ = unit.parseCapacity(answer)
            enter(.readingModes)
        case (.readingModes, .good):
            unit.parseModes(answer)
            enter(.readingLimits)
        case (.readingModes, .check): enter(.readingLimits)
        case (.readingLimits, .good), (.readingLimits, .check):
            if end == .good { unit.parseLimits(answer) }
            return conclude(expected)
        default:
            failStep(end)
            return false
        }
        return true
    }

    private var answer: [UInt8] { connection?.call.answer ?? [] }

    /// INQUIRY, standard data: the device type, and whether there is a unit at all.
    private func acceptsType() -> Bool {
        let first = answer.first ?? 0x7F
        guard first & 0xE0 == 0, first != 0x7F else {
            giveUp(.noUnit, pause: PortalPath.longPause)
            return false
        }
        guard first & 0x1F == 0 else {
            giveUp(.notADisk(type: first & 0x1F), pause: PortalPath.longPause)
            return false
        }
        return true
    }

    /// Decides whether the unit is usable, once all its answers are in.
    private func conclude(_ expected: UnitIdentity?) -> Bool {
        guard unit.blockBytes == 512 || unit.blockBytes == 4096, unit.byteCount > 0 else {
            giveUp(
                .unusableBlocks(blockBytes: unit.blockBytes, blockCount: unit.blockCount),
                pause: PortalPath.longPause
            )
            return false
        }
        if let expected, expected != unit.identity {
            giveUp(
                .otherUnit(
                    expected: expected.words(unlike: unit.identity),
                    found: unit.identity.words(unlike: expected)
                ),
                pause: PortalPath.longPause
            )
            return false
        }
        if needsWrites, unit.isWriteProtected {
            giveUp(.writeProtected, pause: PortalPath.longPause)
            return false
        }
        enter(.ready)
        return true
    }

    private func failStep(_ end: ISCSICall.End = .broken) {
        switch (step, end) {
        case (.loggingIn, _):
            if let place = connection?.redirection() { return giveUp(.redirected(to: place)) }
            let cause = ISCSIError.loginCause(words: words)
            giveUp(cause, pause: PortalPath.pause)
        case (_, .check(let sense)) where sense.verdict == .noUnit:
            giveUp(.noUnit, pause: PortalPath.longPause)
        case (_, .check(let sense)): giveUp(.check(stage, ISCSIError.SenseText(sense)))
        case (_, .reserved): giveUp(.reserved)
        default: giveUp(.broken(stage, words: words))
        }
    }

    // MARK: established session

    /// Probes an idle session periodically.
    ///
    /// The socket may go unserved for seconds. So a probe begins just before a poll, which sends it. It is
    /// given up only just after a poll, which would have found its answer.
    private func watch(_ now: MonotonicInstant, hasPolled: Bool) {
        guard let probe = connection?.probe else { return }
        if isBroken {
            if connection?.call.isIdle == true { giveUp(.broken(.asking, words: words)) }
            return
        }
        switch probe.consumeEnd() {
        case .idle:
            guard !hasPolled, now >= probedAt + PortalPath.probeInterval, connection?.call.isBusy == false
            else { return }
            probedAt = now
            stepDeadline = now + span
            connection?.startTest(lun: Int32(address.lun), probe)
        case .waiting:
            if hasPolled, now >= stepDeadline, connection?.call.isBusy == false {
                giveUp(.timedOut(.asking, after: span))
            }
        case .good:
            figures.record(latency: now - probedAt)
        case .check(let sense):
            switch sense.verdict {
            case .again: break
            case .anew, .unsupported, .path, .noUnit, .writeProtected, .failed:
                giveUp(.check(.asking, ISCSIError.SenseText(sense)))
            }
        case .reserved: giveUp(.reserved)
        case .broken: giveUp(.broken(.asking, words: words))
        }
    }

    // MARK: I/O

    /// Whether a request is in flight that may still be answered.
    var isBusy: Bool { connection?.call.isBusy == true && !isBroken }

    /// Consumes the outcome of the request.
    func consumeEnd() -> ISCSICall.End { connection?.call.consumeEnd() ?? .broken }

    /// Starts a read into memory that must stay valid until the read ends or the session is given up.
    func startRead(_ extent: BlockExtent, into start: UnsafeMutableRawPointer) {
        unsafe connection?.startRead(extent, into: start)
    }

    /// Starts a write, with the same rule for the memory as `startRead`.
    func startWrite(_ extent: BlockExtent, from start: UnsafeMutableRawPointer, fua: Bool) {
        unsafe connection?.startWrite(extent, from: start, fua: fua)
    }

    /// Begins to force blocks to the medium.
    func startFlush(_ extent: BlockExtent) { connection?.startFlush(extent) }

    /// Records whether this portal carries the I/O.
    func record(isActive: Bool) {
        guard isReady else { return }
        let now = clock.now()
        figures.record(isActive ? .active : .standby, at: now)
    }

    /// Records the latency of a completed I/O, which also counts as a probe.
    func recordDone(since start: MonotonicInstant) {
        let now = clock.now()
        figures.record(latency: now - start)
        probedAt = now
    }

    /// Ends the session and retries after a pause; `lateWrite` says that a write was in flight.
    func giveUp(_ cause: ISCSIError.Cause, lateWrite: Bool = false, pause: TimeSpan = PortalPath.pause) {
        let now = clock.now()
        error = ISCSIError(
            address: address,
            portal: portal,
            initiatorName: login.initiatorName,
            cause: cause
        )
        failureCount += 1
        if lateWrite { hasLateWrites = true }
        step = .none
        retryAt = now + pause
        connection = nil
        figures.record(.failed, at: now)
    }

    /// Ends the session without an error.
    func close() {
        step = .none
        retryAt = clock.now()
        connection = nil
    }
}
