import HypervisorAPI
import LinuxPlatform
import Logging
import PoolModel

extension ManagerLoop {
    func takeEnds() {
        earlyEnds += driver.ended()
        guard core != nil else { return }
        for end in earlyEnds {
            log.notice("'\(end.name)' \(end.text)", metadata: ["vm": "\(end.name)", "reason": "ended"])
            core?.ended(
                end.name,
                end.orderID.flatMap { StartOrderID($0) },
                StartOrderResult.Outcome(end.cause),
                ranSeconds: end.ran.nanoseconds / 1_000_000_000,
                end.text
            )
        }
        earlyEnds = []
        for failure in driver.failedMigrations() {
            log.warning(
                "'\(failure.name)' was not handed over and runs on here: \(failure.text)",
                metadata: ["vm": "\(failure.name)", "reason": "move-failed"]
            )
            core?.notMigrated(failure.name, failure.text)
        }
    }

    func listed() -> [ListedGuest] { driver.guests().map { ListedGuest($0) } }

    func dealWithGuests() {
        settle("hypervisor", driver.trouble)
        if let record = core?.agent.record {
            for text in driver.disableAutostart(Set(record.vms.map(\.name))) { log.warning("\(text)") }
        }
        let running = listed()
        for action in core?.actions(running) ?? earlyActions(running) {
            switch action {
            case .start(let task): start(task)
            case .adopt(let task): adopt(task)
            case .stop(let vm, let grace, let why):
                log.notice("'\(vm)' is asked to stop: \(why)", metadata: ["vm": "\(vm)"])
                attempt(vm) { () throws(HypervisorError) in
                    try driver.stop(vm, grace: .milliseconds(grace * 1000))
                }
            case .kill(let vm, let why):
                log.warning("'\(vm)' is stopped at once: \(why)", metadata: ["vm": "\(vm)"])
                attempt(vm) { () throws(HypervisorError) in try driver.kill(vm) }
            case .prepareIncoming(let task): prepareIncoming(task)
            case .resume(let task): resume(task)
            case .migrateOut(let vm, let address, let host): migrateOut(vm, address, to: host)
            case .leave(let by): leave(by)
            case .rejoin: rejoin()
            }
        }
    }

    /// Before the record is open nothing is started; a host that fences or is in another life stops its
    /// guests.
    private func earlyActions(_ running: [ListedGuest]) -> [AgentAction] {
        guard let liveset = view.liveset else { return [] }
        var agent = HostAgent(host: liveset.own, boot: settings.boot, previous: nil)
        agent.learn(liveset)
        return agent.actions(running)
    }

    private func attempt(_ vm: String, _ body: () throws(HypervisorError) -> Void) {
        do throws(HypervisorError) { try body() } catch {
            log.error("'\(vm)': \(error)", metadata: ["vm": "\(vm)"])
        }
    }

    private func adopt(_ task: StartTask) {
        do throws(HypervisorError) {
            try driver.adopt(of: GuestSpec(task))
            let text = "'\(task.vm)', started by somebody else, runs by order \(task.orderID) from now on"
            log.notice("\(text)", metadata: ["vm": "\(task.vm)"])
        } catch {
            // It runs whatever comes of this: the order has not failed.
            if case .preparing = error { return }
            log.error("\(error)", metadata: ["vm": "\(task.vm)"])
        }
    }

    private func start(_ task: StartTask) {
        carryOut(task, "is started here") { () throws(HypervisorError) in
            try driver.start(GuestSpec(task)) { () throws(StartRefusal) in try permit(task) }
        }
    }

    /// Told before the permit is asked for, so that no clean leave slips in between.
    private func permit(_ task: StartTask) throws(StartRefusal) -> MonotonicInstant {
        tell(running: true)
        return try daemon.permit(epoch: task.epoch, masterNumber: task.masterNumber)
    }

    private func carryOut(
        _ task: StartTask,
        _ deed: String,
        _ body: () throws(HypervisorError) -> Void
    ) {
        do throws(HypervisorError) {
            try body()
            let text = "'\(task.vm)' \(deed) by order \(task.orderID)"
            log.notice("\(text)", metadata: ["vm": "\(task.vm)", "epoch": "\(task.epoch)"])
        } catch {
            switch error {
            case .notPermitted(let reason), .preparing(_, let reason):
                if core?.agent.waiting[task.vm] != reason {
                    log.info("'\(task.vm)' waits: \(reason)")
                }
                core?.refused(task.vm, reason)
            case .stillRuns(_, let detail):
                core?.refused(task.vm, "something of it is still being cleared away (\(detail))")
            case .badDefinition, .failed, .unusable:
                log.error("\(error)", metadata: ["vm": "\(task.vm)", "epoch": "\(task.epoch)"])
                core?.failed(task.vm, task.orderID, error.description)
            }
        }
        // A permit that was not used is given back at once: a fence need not fear that it still comes.
        tell(running: !driver.guests().isEmpty)
    }

    // MARK: Moves

    private func prepareIncoming(_ task: StartTask) {
        carryOut(task, "is expected here from another host") { () throws(HypervisorError) in
            try driver.prepareIncoming(GuestSpec(task))
        }
    }

    private func resume(_ task: StartTask) {
        carryOut(task, "has come here and runs on") { () throws(HypervisorError) in
            try driver.resume(task.vm) { () throws(StartRefusal) in try permit(task) }
        }
    }

    private func migrateOut(_ vm: String, _ address: String, to host: Int) {
        do throws(HypervisorError) {
            try driver.migrateOut(vm, to: address)
            log.notice("'\(vm)' is being handed over to \(name(host))", metadata: ["vm": "\(vm)"])
        } catch {
            core?.notMigrated(vm, error.description)
        }
    }

    /// How often the daemon is asked to leave or to join again.
    private static let leavingInterval = TimeSpan.seconds(5)

    private func leave(_ by: String) {
        guard clock.now() >= nextLeaving else { return }
        nextLeaving = clock.now() + ManagerLoop.leavingInterval
        // The daemon leaves only when it knows that no guest runs here.
        tell(running: false)
        do throws(DaemonTrouble) {
            try daemon.leave(by: by)
            log.notice("this host is empty and leaves the liveset for its maintenance")
        } catch {
            log.warning("this host cannot leave the liveset for its maintenance: \(error)")
        }
    }

    private func rejoin() {
        guard clock.now() >= nextLeaving else { return }
        nextLeaving = clock.now() + ManagerLoop.leavingInterval
        do throws(DaemonTrouble) {
            try daemon.rejoin()
            log.notice("the maintenance of this host is over: it joins the liveset again")
        } catch {
            log.warning("this host cannot join the liveset again: \(error)")
        }
    }
}

extension GuestSpec {
    /// The order as its driver needs it.
    init(_ task: StartTask) {
        self.init(
            name: task.vm,
            memoryMiB: task.memoryMiB,
            definition: task.definition,
            orderID: "\(task.orderID)",
            incarnation: IncarnationNumber(task.number)
        )
    }
}

extension StartOrderResult.Outcome {
    /// The end as the driver tells it.
    init(_ cause: GuestEnd.Cause) {
        switch cause {
        case .stopped: self = .stopped
        case .shutDown: self = .shutDown
        case .crashed: self = .ended
        case .saved: self = .saved
        case .migratedOut: self = .migratedOut
        }
    }
}

extension ListedGuest {
    /// The guest as the driver lists it.
    init(_ guest: Guest) {
        let number = guest.incarnation == .none ? nil : guest.incarnation.rawValue
        self.init(guest: RunningGuest(guest), number: number)
    }
}

extension RunningGuest {
    /// The guest as the driver lists it.
    init(_ guest: Guest) {
        self.init(
            name: guest.name,
            orderID: guest.orderID.flatMap { StartOrderID($0) },
            state: guest.state,
            memoryMiB: guest.memoryMiB,
            detail: guest.detail
        )
        (address, migrationBlocker) = (guest.address, guest.migrationBlocker)
    }
}
