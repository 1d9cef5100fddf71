package import DaemonAPI
package import NodeRuntime
package import PoolModel

/// The two barriers of a host's gate ([GATE-2]); they outlive the daemon.
///
/// The *filter* on each port closes by the kernel's clock. The *seal* does not depend on ports, and is set
/// once the lease has ended. Only the monitor's thread calls these methods, which may block.
package protocol GateBarriers: GatePort {
    /// The gate's deadline that was stored last; nil before the first.
    var deadline: MonotonicInstant? { get }
    var sealedAt: MonotonicInstant { get set }
    /// Whether this or a former run has put the filter on the ports.
    var isInPlace: Bool { get }
    /// Puts the filter on each port that lacks it; false if a port has lost its filter.
    func cover() throws(GateObstacle) -> Bool
    func uncover()
    var hasSeal: Bool { get }
    func seal() throws(GateObstacle)
    func unseal() throws(GateObstacle)
    /// Whether no port holds a packet that it was given before the gate closed.
    func arePortsDrained() -> Bool
}

extension GateBarriers {
    /// Whether a disarm has opened the gate for ever, and the monitor has yet to remove its barriers.
    package var awaitsRemoval: Bool { isInPlace && deadline == .distantFuture }

    /// Removes the barriers that a former run has left after a disarm.
    ///
    /// A run calls this before it waits for the statefile, which the seal can cut off.
    package func finishRemoval() throws(GateObstacle) {
        guard awaitsRemoval else { return }
        try unseal()
        uncover()
    }
}

/// Why a host may not wait behind its closed gate.
package enum GateFlaw: Sendable {
    case sealRemoved, filterRemoved
    /// A barrier could not be set.
    case refused(GateObstacle)
    /// A port still holds a packet from before the gate closed.
    case notDrained
}

/// Puts a host's gate in place, watches it, and removes it when no peer relies on it ([GATE-1], [GATE-2]).
///
/// The daemon and the simulator run this type. The monitor never moves the deadline: only the fence loop does
/// that.
package struct GateMonitor: Sendable {
    /// Whether the gate is in force, as far as the monitor can publish; nil while that is unknown.
    package private(set) var holds: Bool?
    /// Why the gate is not in force.
    package private(set) var obstacle: GateObstacle?
    /// What the last turn found wrong with the closed gate.
    package private(set) var flaw: GateFlaw?
    /// The last time for which the gate was closed, once it is open again.
    package private(set) var lastClosure: Range<MonotonicInstant>?
    private var closedAt: MonotonicInstant?
    /// Whether the seal is set; nil until the first look, because a former run may have left a seal.
    private var isSealed: Bool?
    /// A barrier has been missing since the gate closed, so this host must reset.
    private var breach: GateFlaw?
    private var failure: (obstacle: GateObstacle, at: MonotonicInstant)?

    /// How long the monitor waits before it retries a barrier that the kernel has refused.
    private static let retryPause = TimeSpan.seconds(60)

    package init() {}

    /// Runs one turn, and returns the latest time for the next.
    ///
    /// `passage` says whether the traffic of the host and its VMs passes the gate. `publish` passes `holds`
    /// on to the engine. `mayBeGated` then asks the engine, and answers true in doubt. `passesHeartbeats`
    /// says whether the heartbeats leave in a way that a closed gate allows.
    package mutating func turn(
        _ barriers: some GateBarriers,
        passage: GatePassage,
        passesHeartbeats: Bool,
        now: MonotonicInstant,
        publish: (Bool?) -> Void,
        mayBeGated: () -> Bool
    ) -> MonotonicInstant {
        let deadline = barriers.deadline ?? .distantFuture
        let isClosed = barriers.isInPlace && now >= deadline
        if let since = exchange(&closedAt, with: isClosed ? closedAt ?? deadline : nil), !isClosed {
            lastClosure = since..<now
        }
        if now - (failure?.at ?? now) > Self.retryPause { failure = nil }
        let isDue = passage == .passes && failure == nil && now < deadline && deadline != .distantFuture
        do throws(GateObstacle) {
            try keep(barriers, isWanted: isDue, isClosed: isClosed, now: now)
        } catch {
            breach = isClosed ? .refused(error) : nil
            (failure, flaw, barriers.sealedAt) = ((error, now), breach, .distantPast)
        }
        // Remove the filter once a disarm has opened the gate for ever. The seal was removed above.
        if !isClosed, barriers.awaitsRemoval { barriers.uncover() }
        judge(barriers, passage, passesHeartbeats: passesHeartbeats)
        publish(holds)
        let isUnwanted = obstacle != nil && obstacle?.kind != .markUnseen
        if barriers.isInPlace, !isClosed, isUnwanted, !mayBeGated() { barriers.uncover() }
        return isClosed
            ? now + .milliseconds(100) : min(now + .seconds(1), deadline > now ? deadline : .distantFuture)
    }

    private mutating func keep(
        _ barriers: some GateBarriers,
        isWanted: Bool,
        isClosed: Bool,
        now: MonotonicInstant
    )
        throws(GateObstacle)
    {
        let wasSealed = isSealed ?? barriers.hasSeal
        isSealed = wasSealed
        guard isClosed else {
            (breach, flaw, barriers.sealedAt) = (nil, nil, .distantPast)
            // Complete the filter before removing the seal, because the lease may end again meanwhile.
            if barriers.isInPlace || isWanted { _ = try barriers.cover() }
            // Look for the seal each time, because a firewall's saved rules can bring it back.
            if wasSealed || barriers.hasSeal { try barriers.unseal() }
            return isSealed = false
        }
        let isWhole = Result { () throws(GateObstacle) in try barriers.cover() }
        if !barriers.hasSeal {
            if wasSealed { breach = breach ?? .sealRemoved }
            isSealed = true
            try barriers.seal()
        }
        if try !isWhole.get() { breach = breach ?? .filterRemoved }
        flaw = breach ?? (barriers.arePortsDrained() ? nil : .notDrained)
        barriers.sealedAt = flaw == nil ? now : .distantPast
    }

    private mutating func judge(_ barriers: some GateBarriers, _ passage: GatePassage, passesHeartbeats: Bool)
    {
        if case .bypasses(let reason) = passage {
            obstacle = reason
        } else {
            let isUnproved = barriers.isInPlace && !passesHeartbeats
            obstacle = failure?.obstacle ?? (isUnproved ? GateObstacle(.markUnseen) : nil)
        }
        let isInForce = obstacle == nil && barriers.isInPlace && breach == nil
        holds = passage == .unknown && isInForce ? nil : isInForce
    }
}

/// Judges whether a closed gate would let this host's heartbeats out ([GATE-1]).
///
/// The filter must have counted a heartbeat. While a link is down it counts none, and that proves nothing.
/// But if peers go on hearing this host without a count, the heartbeats take a way that a closed gate cuts.
package struct HeartbeatProof {
    private var count: UInt64?
    private var heardUncountedSince: MonotonicInstant?
    private var isProved = false

    package init() {}

    /// Whether the proof holds, given the filter's `count` of heartbeats.
    ///
    /// `isHeard` says that the peers hear this host. Their report can be as old as `lag`.
    package mutating func holds(count: UInt64, isHeard: Bool, lag: TimeSpan, now: MonotonicInstant) -> Bool {
        // The first count is no growth, because an earlier daemon may have left it.
        let hasGrown = exchange(&self.count, with: count) ?? count != count
        heardUncountedSince = isHeard && !hasGrown ? heardUncountedSince ?? now : nil
        isProved = hasGrown || isProved && now - (heardUncountedSince ?? now) <= lag
        return isProved
    }
}
