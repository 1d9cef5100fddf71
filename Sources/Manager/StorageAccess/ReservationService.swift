package import DaemonAPI
package import LinuxPlatform
package import PoolModel
import Synchronization

/// Keeps this host's reservations in step with its guests, on a thread of its own.
///
/// The `ReservationRule` decides. The keeper stores nothing, because the units say who holds them.
package final class ReservationService: Sendable {
    /// What this host needs of a VM's block device.
    package enum Use: Sendable {
        /// The guest is being started or is arriving, and `prepare` deals with the device.
        case pending
        /// Its VM starts early, and does not run here.
        case elsewhere
        case unreserved
        case reserved
    }

    /// What the last look at a device has shown.
    private enum Standing: Equatable, Sendable {
        case held(unit: String, key: UInt64)
        case missing(String)
        /// This host wants no reservation there, and has none.
        case left
    }

    private struct State {
        var uses: [String: Use] = [:]
        var due: [String: MonotonicInstant] = [:]
        var standings: [String: Standing] = [:]
        var turns: [String: Turn] = [:]
        var log: @Sendable (String) -> Void = { _ in }
    }

    /// Lets one thread at a time work on a device.
    private final class Turn: Sendable { let lock = Mutex(()) }

    private let state = Mutex(State())
    private let lives: @Sendable () -> IncarnationsReport?
    private let deathTime: TimeSpan
    private let waker: Waker
    private let clock = BootClock()

    /// How often a reservation is checked.
    private static let interval = TimeSpan.seconds(10)

    /// Starts the thread, which lives as long as the process.
    ///
    /// `deathTime` is D.
    package init(deathTime: TimeSpan, lives: @escaping @Sendable () -> IncarnationsReport?)
        throws(SystemError)
    {
        (self.deathTime, self.lives, waker) = (deathTime, lives, try Waker())
        _ = try PlatformThread.start(name: "hf-reserve") { self.run() }
    }

    /// `log` gets a sentence for each reservation that is lost.
    package func onLoss(_ log: @escaping @Sendable (String) -> Void) { state.withLock { $0.log = log } }

    /// Names the devices to look after.
    ///
    /// The reservation of one that is no longer named is given up.
    package func set(_ uses: [String: Use]) {
        let changed = state.withLock { state in
            defer { state.uses = uses }
            let changed = Set(uses.keys).union(state.uses.keys).filter { uses[$0] != state.uses[$0] }
            for path in changed { state.standings[path] = nil }
            return Array(changed)
        }
        look(at: changed)
    }

    /// Has the thread look at these devices soon.
    private func look(at paths: [String]) {
        guard !paths.isEmpty else { return }
        state.withLock { state in
            for path in paths {
                state.due[path] = .distantPast
                if state.standings[path] == .left { state.standings[path] = nil }
            }
        }
        waker.wake()
    }

    /// The unit's identifier and the key with which this host holds it at this moment; it blocks.
    package func reservation(of path: String) throws(FencingError) -> (unit: String, key: UInt64) {
        // The guest may have begun to want it only just now.
        if use(of: path) == .reserved { _ = inTurn(path) { visit(path) } }
        let unit = try BlockUnit(path)
        try inTurn(path) { Result { () throws(FencingError) in try unit.checkFitness() } }.get()
        let holder = try unit.scsi.holder()
        guard let rule = lives().flatMap(ReservationRule.init) else {
            throw FencingError("the daemon does not answer")
        }
        guard holder == rule.own.rawValue else {
            throw FencingError("\(rule.name(of: holder)) holds its reservation")
        }
        return (try unit.scsi.identifier(), rule.own.rawValue)
    }

    // MARK: Before a guest writes

    /// Reserves a device if the guest `wants` that, and in any case removes what another life has left there.
    ///
    /// It blocks while the rule says to wait. Its use must be `pending`; any other use cancels the call.
    package func prepare(_ path: String, for occasion: ReservationRule.Occasion, wants: Bool)
        throws(FencingError)
    {
        let deadline = clock.now() + deathTime * 3
        var seen: (holder: UInt64?, since: MonotonicInstant) = (nil, clock.now())
        while let obstacle = inTurn(path, { attempt(path, occasion, wants, &seen) }) {
            guard clock.now() < deadline, use(of: path) == .pending else {
                throw FencingError(
                    "its disk \(path) cannot be taken over: \(obstacle); see 'sg_persist -r \(path)'"
                )
            }
            clock.sleep(until: clock.now() + .milliseconds(200))
        }
    }

    /// Returns why the guest must wait.
    private func attempt(
        _ path: String,
        _ occasion: ReservationRule.Occasion,
        _ wants: Bool,
        _ seen: inout (holder: UInt64?, since: MonotonicInstant)
    ) -> String? {
        // A device that cannot be asked counts as one without reservations.
        let unit = try? BlockUnit(path)
        let holder = try? unit?.scsi.holder()
        if holder == nil, occasion != .earlyStart, !wants || unit == nil { return nil }
        if holder != seen.holder { seen = (holder, clock.now()) }
        let (hasWaited, canHold) = (clock.now() - seen.since > deathTime, (try? unit?.checkFitness()) != nil)
        guard use(of: path) == .pending else { return "the start was withdrawn" }
        guard let rule = lives().flatMap(ReservationRule.init) else {
            return holder == nil && occasion != .earlyStart ? nil : "the daemon does not answer"
        }
        switch rule.verdict(holder: holder, occasion, wants: wants, canHold: canHold, hasWaited: hasWaited) {
        case .leave: return nil
        case .wait: return "\(rule.name(of: holder)) holds its reservation"
        case .take:
            do throws(FencingError) {
                guard try unit?.scsi.take(as: rule.own, from: holder) == true else {
                    return "the preemption of \(rule.name(of: holder)) was refused"
                }
                if !canHold { _ = try unit?.scsi.release(rule.own) }
                return nil
            } catch { return holder == nil ? nil : error.description }
        }
    }

    // MARK: As master

    /// Shuts the life of `key` out of the unit at `path`, whose identifier must be `unit`.
    ///
    /// An answer after `deadline` does not count, but the unit may still carry the command out.
    package func shutOut(
        _ path: String,
        unit: String,
        key: UInt64,
        until deadline: MonotonicInstant,
        isDue: @escaping @Sendable () -> Bool
    )
        throws(FencingError)
    {
        let answer = LiveValue<FencingError??>(nil)
        do throws(SystemError) {
            let done = try Waker()
            _ = try PlatformThread.start(name: "hf-preempt") {
                answer.replace(
                    with: .some(
                        self.inTurn(path) {
                            self.preempt(path, unit, key) { self.clock.now() < deadline && isDue() }
                        }
                    )
                )
                self.look(at: [path])
                done.wake()
            }
            while clock.now() < deadline, !done.wait(until: deadline) {}
        } catch { throw FencingError("\(error)") }
        guard let outcome = answer.value else {
            throw FencingError("it has not answered in time; a write of the failed host may be under way")
        }
        if let outcome { throw outcome }
    }

    private func preempt(_ path: String, _ name: String, _ key: UInt64, isDue: () -> Bool) -> FencingError? {
        do throws(FencingError) {
            let unit = try BlockUnit(path)
            let found = try unit.scsi.identifier()
            guard found == name else { throw FencingError("on this host it is \(found), and not \(name)") }
            try unit.checkFitness()
            guard let life = ReservationKey(rawValue: key), !life.isBarrier, isDue() else {
                throw FencingError("it is too late, the host is back, or this host is no longer master")
            }
            try unit.scsi.shutOut(life)
            return nil
        } catch { return error }
    }

    // MARK: The thread

    private func use(of path: String) -> Use? { state.withLock { $0.uses[path] } }

    private func standing(of path: String) -> Standing? { state.withLock { $0.standings[path] } }

    private func inTurn<Value: Sendable>(_ path: String, _ body: () -> Value) -> Value {
        let turn = state.withLock { state in
            let turn = state.turns[path] ?? Turn()
            state.turns[path] = turn
            return turn
        }
        return turn.lock.withLock { _ in body() }
    }

    private func run() {
        while true {
            let next = state.withLock { $0.due.min { $0.value < $1.value } }
            guard let (path, instant) = next, instant <= clock.now() else {
                _ = waker.wait(until: next?.value ?? clock.now() + .seconds(3600))
                continue
            }
            state.withLock { $0.due[path] = nil }
            guard let pause = inTurn(path, { visit(path) }) else { continue }
            state.withLock { $0.due[path] = $0.due[path] ?? clock.now() + pause }
        }
    }

    /// Returns when to come again; nil for never.
    private func visit(_ path: String) -> TimeSpan? {
        let use = use(of: path)
        guard use != .pending else { return nil }
        var again = use == .reserved ? ReservationService.interval : nil
        let rule = lives().flatMap(ReservationRule.init)
        if use == .elsewhere {
            again = ReservationService.interval
            // Every host looks once, for a reservation of its own.
            if standing(of: path) == .left, rule?.sweeps != true { return again }
        }
        do throws(FencingError) {
            let unit = try BlockUnit(path)
            let holder = try unit.scsi.holder()
            if use == .reserved {
                guard let rule else { return .seconds(1) }
                note(try keep(unit, path, holder, rule), path)
                return again
            }
            if let key = holder.flatMap(ReservationKey.init) {
                guard let rule, rule.isSettled else { return .seconds(1) }
                try free(unit.scsi, of: key, rule)
            }
            note(.left, path)
        } catch { note(use == .reserved ? .missing(error.description) : .left, path) }
        return again
    }

    /// Removes a reservation of this host, or one whose life is over.
    private func free(_ unit: SCSIUnit, of key: ReservationKey, _ rule: ReservationRule) throws(FencingError)
    {
        if key.isBarrier || key.row == rule.own.row, try unit.release(key) { return }
        let verdict = rule.verdict(
            holder: key.rawValue,
            .upkeep,
            wants: false,
            canHold: false,
            hasWaited: false
        )
        if verdict == .take, try unit.take(as: rule.own, from: key.rawValue) {
            _ = try unit.release(rule.own)
        }
    }

    private func keep(_ unit: BlockUnit, _ path: String, _ holder: UInt64?, _ rule: ReservationRule)
        throws(FencingError) -> Standing
    {
        let name = try unit.scsi.identifier()
        if case .held(_, let key) = standing(of: path), key != holder {
            note(.missing("\(rule.name(of: holder)) holds its reservation"), path)
        }
        if standing(of: path) != .held(unit: name, key: rule.own.rawValue) { try unit.checkFitness() }
        guard rule.verdict(holder: holder, .upkeep, wants: true, canHold: true, hasWaited: false) == .take,
            try unit.scsi.take(as: rule.own, from: holder)
        else { return .missing("\(rule.name(of: holder)) holds its reservation") }
        return .held(unit: name, key: rule.own.rawValue)
    }

    private func note(_ standing: Standing, _ path: String) {
        let (before, log) = state.withLock { state -> (Standing?, @Sendable (String) -> Void) in
            // The use may have changed during the visit.
            guard let use = state.uses[path], (use == .reserved) == (standing != .left) else {
                return (nil, state.log)
            }
            return (state.standings.updateValue(standing, forKey: path), state.log)
        }
        guard case .held = before, case .missing(let reason) = standing else { return }
        log(
            "this host has lost its reservation of \(path): \(reason). Its VM cannot start early until this host"
                + " holds it again, which it tries every 10 s"
        )
    }
}
