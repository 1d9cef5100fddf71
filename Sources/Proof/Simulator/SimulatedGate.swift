import DaemonAPI
import DaemonRules
import LivesetEngine
import ManagerAPI
import NodeRuntime
import PoolModel

/// The gate of one boot of a host.
final class SimulatedGate: GateBarriers {
    private unowned let world: World
    private unowned let host: SimulatedHost
    private(set) var deadline: MonotonicInstant?
    var sealedAt = MonotonicInstant.distantPast
    private(set) var isInPlace = false
    fileprivate var hasFilter = false { didSet { changed() } }
    fileprivate(set) var hasSeal = false { didSet { changed() } }
    private(set) var cutsPath = false
    /// A port holds old packets, which may leave at any time.
    fileprivate var isQueueStuck = false
    /// A VM that started now would write past the gate.
    fileprivate(set) var isBypassed = false
    /// Another host has acted as if this one were dead.
    fileprivate var isReliedOn = false

    init(of host: SimulatedHost, in world: World) { (self.host, self.world) = (host, world) }

    func open(until end: MonotonicInstant) {
        let wasClosed = isClosed
        deadline = end
        if wasClosed { changed() }
    }

    private func changed() {
        world.checkGate(of: host)
        syncPath()
    }

    /// The kernel's own packets have no mark, so a closed gate cuts a statefile that lies behind it.
    fileprivate func syncPath() {
        guard world.settings.storage.isBehindKernel, exchange(&cutsPath, with: isClosed) != cutsPath else {
            return
        }
        world.setPath(host, host.cable)
    }

    func cover() -> Bool {
        defer { (isInPlace, hasFilter) = (true, true) }
        return hasFilter || !isInPlace
    }

    func uncover() { (isInPlace, hasFilter) = (false, false) }
    func seal() { hasSeal = true }
    func unseal() { hasSeal = false }
    func arePortsDrained() -> Bool { !isQueueStuck }

    var isClosed: Bool { hasSeal || hasFilter && host.now >= deadline ?? .distantFuture }
}

/// The gate's monitor, its faults and its oracles ([GATE-1] to [GATE-6]).
extension World {
    /// Runs the shipped monitor; it stands still with the engine.
    func gateTurn(_ host: SimulatedHost) {
        guard let gate = host.gate, let run = host.run else { return }
        trackOutages(.isolated)
        gate.syncPath()
        var next = host.now + .milliseconds(100)
        if !run.isFrozen(.engine, at: time), !run.isStoppedAtOrder {
            if !hasManagers { run.guestTracker.setPassage(gate.passage) }
            var monitor = run.gateMonitor
            let passage = run.guestTracker.settledPassage
            next = monitor.turn(gate, passage: passage, passesHeartbeats: true, now: host.now) { holds in
                run.gateHolds = holds
                showGate(of: host)
            } mayBeGated: {
                runNow(.engine, of: host)
                return run.isStoppedAtOrder || run.engineLoop.status().mayBeGated
            }
            run.gateMonitor = monitor
        }
        guard host.run === run else { return }
        run.gateTurnAt = max(time + 1, host.clock.worldTime(of: next))
        queue.schedule(.gateTurn, at: run.gateTurnAt, host: host.place, run: host.runNumber)
    }

    /// Tells the engine whether the gate is in force, unless it knows.
    func showGate(of host: SimulatedHost) {
        guard let run = host.run, let word = run.guestTracker.gateWord(monitorHolds: run.gateHolds),
            word != run.shownGate, run.engineLink.post(.requested(.gate(word), ticket: 0), by: .bridge)
        else { return }
        run.shownGate = word
    }

    // MARK: Faults

    /// Removes one barrier, as a deleted queue or a firewall's reload does.
    ///
    /// A running daemon must notice the loss of the only barrier (docs/reference/assumptions.md).
    package func loseBarrier(of row: Int, isFilter: Bool) {
        let host = hosts[row]
        guard let gate = host.gate, gate.hasFilter else { return }
        guard !gate.hasSeal else {
            if isFilter { gate.hasFilter = false } else { gate.hasSeal = false }
            return addToTrace(.fault(.barrierLost, nil), on: host)
        }
        guard isFilter, !gate.isClosed, let run = host.run, !run.isFrozen(.engine, at: time),
            !run.isStoppedAtOrder
        else { return }
        gate.hasFilter = false
        addToTrace(.fault(.barrierLost, nil), on: host)
        gateTurn(host)
    }

    /// Lets a port of the host hold old packets until its next boot.
    package func stickQueue(of row: Int) { hosts[row].gate?.isQueueStuck = true }

    /// From now on, until its next boot, the disks of VMs that arrive on this host bypass its gate.
    package func bypassGate(of row: Int) {
        if hosts[row].guests == 0 { hosts[row].gate?.isBypassed = true }
    }

    package func endBypass(of row: Int) { hosts[row].gate?.isBypassed = false }

    // MARK: Oracles

    package func isIsolated(_ row: Int) -> Bool { hosts[row].gate?.isClosed == true }

    /// Whether nothing of the host's guests can leave it; if so, that must last as long as they do.
    func isHeldBack(_ host: SimulatedHost) -> Bool {
        guard let gate = host.gate, let deadline = gate.deadline, gate.isClosed, !gate.isQueueStuck,
            !gate.isBypassed || host.guests == 0, host.now >= deadline + (host.timing.drainTime ?? .zero)
        else { return false }
        gate.isReliedOn = true
        return true
    }

    /// [SAFE-1]: the gate of a host that is taken for dead stays closed while a write may be left.
    func checkGate(of host: SimulatedHost) {
        guard let gate = host.gate, gate.isReliedOn, !gate.isClosed else { return }
        gate.isReliedOn = false
        guard mayWrite(host) else { return }
        broken("SAFE-1", "the gate of \(host.index) opens, although its peers take it for dead")
    }

    /// Nobody relies on the gate once a new incarnation gets its lease, if the dead incarnation has left
    /// nothing behind.
    func recordLeaseBehindGate(_ host: SimulatedHost) {
        guard !mayWrite(host), host.number > oracle.certifiedUpTo[host.index.row] else { return }
        host.gate?.isReliedOn = false
    }

    private func mayWrite(_ host: SimulatedHost) -> Bool {
        host.dangerous != nil || host.guests != 0 || host.hypervisor?.hung.places.isEmpty == false
    }

    /// Notes that the gate stays open without a lease ([GATE-6]).
    ///
    /// No VM starts without a lease, so a host without VMs is no danger until its next lease.
    func recordOpenGate(_ host: SimulatedHost, until end: MonotonicInstant) {
        host.run?.openUntil = end
        if guestsSeen(on: host).isEmpty { host.dangerous = nil }
    }

    /// [GATE-2]: a feed without a lease needs both barriers; the monitor sees the loss of one within a turn.
    func checkIsolatedFeed(_ host: SimulatedHost) {
        guard let gate = host.gate, gate.isClosed, host.now - gate.sealedAt < host.timing.watchdog * 2 else {
            return broken(
                "GATE-2",
                "\(host.index) fed its watchdog without a lease, and without a sealed gate"
            )
        }
    }

    /// [GATE-1]: no VM bypasses the gate of a marked host.
    func checkPassage(on host: SimulatedHost) {
        guard host.gate?.isBypassed == true, host.view.entries[host.index].isGated, host.phase == .member
        else { return }
        broken("GATE-1", "a VM that bypasses the gate starts on \(host.index), which is marked as gated")
    }
}

extension SimulatedGate {
    var passage: GatePassage { isBypassed ? .bypasses(GateObstacle(.vmDisk, "a simulated disk")) : .passes }
}
