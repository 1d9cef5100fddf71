package import ByteFormat
import Glibc
import LinuxPlatform
package import PoolModel

/// A logical unit as a statefile's device, reached over up to four portals without the kernel's initiator.
///
/// Each portal has its own session. I/O uses one of them. If that session does not answer within half of the
/// request's time and another is ready, the request fails over within its deadline. Deadlines are kept to the
/// millisecond.
///
/// *Late writes.* An abandoned write may still land, because a switch holds its packet or the target has
/// stalled. The write's session is closed, and the portal counts as having late writes until a login there
/// succeeds. Before the target answers that login, it ends the former session of the same name and all its
/// commands. Until then the sub-block stays unusable, even while another portal carries the I/O ([VIEW-3]).
package struct ISCSIDevice: FlatStatefileDevice, ~Copyable {
    private let address: ISCSIAddress
    private let login: ISCSILogin
    private let portals: [PortalPath]
    private let polling: PollSet
    private let clock = BootClock()
    /// The unit's identity as first seen.
    private var identity: UnitIdentity?
    /// The index of the portal that carries I/O.
    private var active: Int?
    private var isOpen = false
    private var givenUpCount: UInt64 = 0
    /// How many commands were issued for reads and writes.
    private(set) var commandCount: UInt64 = 0
    /// Whether the unit refused a write with FUA, although it claims to support FUA.
    var refusesFUA = false

    package private(set) var facts = DeviceFacts(kind: .iscsi)

    /// The timeout for one step of session setup.
    private static let longestStep = TimeSpan.seconds(2)
    /// How long a turn waits for a nearly ready session while another carries the I/O.
    private static let grace = TimeSpan.milliseconds(5)
    /// The maximum bytes per command if the unit states no limit.
    private static let largestTransfer = 1 << 20

    /// The unit at `address`; `timeout` is how long one request usually may take.
    package init(address: ISCSIAddress, login: ISCSILogin, access: DeviceAccess, timeout: TimeSpan) {
        self.address = address
        self.login = login
        let needsWrites: Bool
        switch access {
        case .read: needsWrites = false
        case .readWrite, .exclusive: needsWrites = true
        }
        portals = address.portals.map { portal in
            PortalPath(
                address: address,
                portal: portal,
                login: login,
                needsWrites: needsWrites,
                span: min(max(timeout, .milliseconds(500)), ISCSIDevice.longestStep)
            )
        }
        polling = PollSet(count: portals.count)
        // libiscsi writes with writev, which raises SIGPIPE on a connection that is gone.
        BrokenPipes.ignore()
    }

    package var place: String { "\(address)" }
    /// One path per portal.
    package var paths: [PathFigures] { portals.map(\.figures) }

    package var lateWrites: LateWrites {
        var late = LateWrites()
        late.givenUpCount = givenUpCount
        late.mayLand = portals.contains { $0.hasLateWrites }
        return late
    }

    /// A login with a persistent session id ends the former session.
    package var endsFormerSession: Bool { login.purpose != nil }

    /// The first portal where this run has not logged in yet.
    package var pathOfFormerWrites: String? {
        guard endsFormerSession else { return nil }
        return portals.first { !$0.isTakenOver }?.figures.name
    }

    // MARK: opening

    /// Waits until one portal is ready; the others continue their setup.
    package mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool {
        if active.map({ portals[$0].isReady }) != true, !choose(besides: nil) { isOpen = false }
        // Stop waiting once every portal has failed during this call. Waiting does not fix a refusal.
        for portal in portals { portal.mark() }
        polling.expectNews()
        repeat {
            turn(until: isOpen ? clock.now() : deadline)
            if choose(besides: nil) { break }
            let allFailed = portals.allSatisfy { $0.hasFailedSinceMark && !$0.isUnderWay }
            guard !allFailed, clock.now() < deadline else { throw errorOfOpening(until: deadline) }
        } while true
        serveOthers()
        guard let active, portals[active].isReady else { throw errorOfOpening(until: deadline) }
        guard !isOpen else { return false }
        isOpen = true
        facts.byteCount = portals[active].unit.byteCount
        facts.logicalBlockBytes = portals[active].unit.blockBytes
        return true
    }

    /// Ends all sessions; a session that is still being set up goes on, because the setup can take several
    /// rounds.
    package mutating func close() {
        isOpen = false
        active = nil
        for portal in portals where !portal.isUnderWay { portal.close() }
    }

    package mutating func resetTakeover() {
        close()
        for portal in portals { portal.isTakenOver = false }
    }

    /// Only closes the device, because formatting does not create a logical unit.
    package mutating func removeCreatedFiles() { close() }

    /// Continues session setup; a successful login settles the late writes of its portal.
    package mutating func settle(until deadline: MonotonicInstant) { serveOthers() }

    /// The most informative error, which is a refusal rather than a timeout.
    private func errorOfOpening(until deadline: MonotonicInstant) -> StatefileError {
        let errors = portals.compactMap(\.error)
        if let refusal = errors.first(where: { $0.sort != .unreachable }) ?? errors.first {
            return .transport(refusal)
        }
        return .transport(silence(of: portals[0], .connecting))
    }

    private func silence(of portal: PortalPath, _ step: ISCSIStep, after span: TimeSpan = .zero) -> ISCSIError
    {
        ISCSIError(
            address: address,
            portal: portal.portal,
            initiatorName: login.initiatorName,
            cause: .timedOut(step, after: span)
        )
    }

    // MARK: the loop

    /// Serves all sockets once, waiting at most until `deadline` or the next timer.
    private mutating func turn(until deadline: MonotonicInstant) {
        var wake = deadline
        for (index, portal) in portals.enumerated() {
            portal.advance(expected: identity, hasPolled: false)
            wake = min(wake, portal.nextTimer)
            polling[index] = portal.pollEntry()
        }
        polling.wait(until: wake)
        for (index, portal) in portals.enumerated() {
            let revents = polling[index].revents
            if revents != 0 { portal.serve(revents) }
            portal.advance(expected: identity, hasPolled: true)
            if portal.isReady, identity == nil { identity = portal.unit.identity }
        }
    }

    /// Gives nearly ready sessions a few milliseconds to finish, although no request waits for them.
    private mutating func serveOthers() {
        turn(until: clock.now())
        var before = -1
        while portals.contains(where: \.isNearlyReady) {
            let progress = polling.eventCount
            guard progress != before else { return }
            before = progress
            turn(until: clock.now() + ISCSIDevice.grace)
        }
    }

    /// Chooses the portal for I/O: the one in use, else the first that is ready; false when none is.
    private mutating func choose(besides avoided: Int?) -> Bool {
        if let active, active != avoided, portals[active].isReady { return true }
        guard let next = portals.indices.first(where: { $0 != avoided && portals[$0].isReady }) else {
            return false
        }
        if let active { portals[active].record(isActive: false) }
        active = next
        portals[next].record(isActive: true)
        return true
    }

    private func hasOther(than index: Int) -> Bool {
        portals.indices.contains { $0 != index && portals[$0].isReady }
    }

    // MARK: I/O

    package mutating func read(
        offsetBytes: Int,
        byteCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        precondition(byteCount <= buffer.byteCount, "a read fits its buffer")
        let start = unsafe buffer.baseAddress
        // The buffer has `byteCount` bytes and outlives the call; no request outlives the call.
        try unsafe transfer(.reading, start, offsetBytes: offsetBytes, byteCount: byteCount, until: deadline)
    }

    /// Writes to the unit; on its medium when this returns.
    package mutating func write(
        _ buffer: borrowing AlignedBuffer,
        byteCount: Int,
        offsetBytes: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        precondition(byteCount <= buffer.byteCount, "a write is within its buffer")
        let start = unsafe buffer.baseAddress
        // As above; the memory is only read.
        try unsafe transfer(.writing, start, offsetBytes: offsetBytes, byteCount: byteCount, until: deadline)
    }

    /// Moves bytes between the unit and `start`, in as few commands as the unit allows.
    private mutating func transfer(
        _ step: ISCSIStep,
        _ start: UnsafeMutableRawPointer,
        offsetBytes: Int,
        byteCount: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        var done = 0
        while done < byteCount {
            let index = try ready(step, until: deadline)
            let unit = portals[index].unit
            // The unit's block size may have grown since it was formatted.
            guard offsetBytes % unit.blockBytes == 0, byteCount % unit.blockBytes == 0 else {
                let blocks = ISCSIError.Cause.unusableBlocks(
                    blockBytes: unit.blockBytes,
                    blockCount: unit.blockCount
                )
                throw .transport(error(portals[index], blocks))
            }
            let limit = min(
                unit.transferLimitBytes ?? ISCSIDevice.largestTransfer,
                ISCSIDevice.largestTransfer
            )
            let count = min(byteCount - done, max(limit / unit.blockBytes, 1) * unit.blockBytes)
            let extent = BlockExtent(
                lun: Int32(address.lun),
                block: UInt64((offsetBytes + done) / unit.blockBytes),
                byteCount: UInt32(count),
                blockBytes: Int32(unit.blockBytes)
            )
            let place = unsafe start.advanced(by: done)
            if unsafe try attempt(step, extent, place, over: index, until: deadline) { done += count }
        }
    }

    /// Waits until `deadline` for a ready portal.
    private mutating func ready(_ step: ISCSIStep, until deadline: MonotonicInstant) throws(StatefileError)
        -> Int
    {
        while !choose(besides: nil) {
            guard clock.now() < deadline else { throw errorOfOpening(until: deadline) }
            turn(until: deadline)
        }
        guard let active else { throw errorOfOpening(until: deadline) }
        return active
    }

    /// Tries one command once; false means retry over any ready portal.
    private mutating func attempt(
        _ step: ISCSIStep,
        _ extent: BlockExtent,
        _ start: UnsafeMutableRawPointer,
        over index: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) -> Bool {
        let portal = portals[index]
        let begun = clock.now()
        guard begun < deadline else { throw .transport(silence(of: portal, step)) }
        polling.expectNews()
        commandCount += 1
        let usesFUA = portal.unit.hasFUA && !refusesFUA
        switch step {
        case .writing: unsafe portal.startWrite(extent, from: start, fua: usesFUA)
        default: unsafe portal.startRead(extent, into: start)
        }
        guard try finish(step, portal, index, since: begun, until: deadline) else { return false }
        if step == .writing, !usesFUA {
            commandCount += 1
            portal.startFlush(extent)
            guard try finish(step, portal, index, since: clock.now(), until: deadline) else { return false }
        }
        portal.recordDone(since: begun)
        return true
    }

    /// Waits for the request in flight on `portal`; false means retry.
    private mutating func finish(
        _ step: ISCSIStep,
        _ portal: PortalPath,
        _ index: Int,
        since begun: MonotonicInstant,
        until deadline: MonotonicInstant
    ) throws(StatefileError) -> Bool {
        let timeout = begun + (deadline - begun) / 2
        while portal.isBusy {
            let now = clock.now()
            if now >= deadline {
                giveUp(portal, step, .timedOut(step, after: now - begun))
                throw .transport(silence(of: portal, step, after: now - begun))
            }
            if now >= timeout, hasOther(than: index) {
                giveUp(portal, step, .timedOut(step, after: now - begun))
                return false
            }
            turn(until: now < timeout ? timeout : deadline)
        }
        switch portal.consumeEnd() {
        case .good: return true
        case .check(let sense): return try judge(sense, step, portal)
        case .reserved: throw .transport(error(portal, .reserved))
        case .idle, .waiting, .broken:
            giveUp(portal, step, .broken(step, words: portal.words))
            return false
        }
    }

    /// Handles an answer with sense data; false means retry.
    private mutating func judge(
        _ sense: SenseData,
        _ step: ISCSIStep,
        _ portal: PortalPath
    ) throws(StatefileError) -> Bool {
        let cause = ISCSIError.Cause.check(step, ISCSIError.SenseText(sense))
        switch sense.verdict {
        case .again:
            return false
        case .anew, .path, .noUnit:
            // The unit rejected the command, so nothing is in flight.
            portal.giveUp(sense.verdict == .noUnit ? .noUnit : cause)
            return false
        case .unsupported:
            guard step == .writing, !refusesFUA else { throw .transport(error(portal, cause)) }
            refusesFUA = true
            return false
        case .writeProtected: throw .transport(error(portal, .writeProtected))
        case .failed: throw .transport(error(portal, cause))
        }
    }

    /// Closes a session that has an unanswered request.
    private mutating func giveUp(_ portal: PortalPath, _ step: ISCSIStep, _ cause: ISCSIError.Cause) {
        let isWrite = step == .writing
        if isWrite { givenUpCount += 1 }
        portal.giveUp(cause, lateWrite: isWrite)
    }

    private func error(_ portal: PortalPath, _ cause: ISCSIError.Cause) -> ISCSIError {
        ISCSIError(address: address, portal: portal.portal, initiatorName: login.initiatorName, cause: cause)
    }
}
