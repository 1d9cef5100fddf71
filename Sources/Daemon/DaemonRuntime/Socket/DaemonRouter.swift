import Config
import Control
import DaemonAPI
import DaemonRules
import Glibc
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import Synchronization

/// Handles the commands of the daemon's control socket.
enum DaemonRouter {
    /// Builds the router; `clearReturns` clears the host's failure history for `clear-quarantine`.
    static func make(
        requests: OperatorRequests,
        clearReturns: @escaping @Sendable () -> Void
    ) -> AdminRouter {
        var router = AdminRouter()
        addReports(&router, requests.shared, requests.log)
        addFlight(&router, requests)
        addManager(&router, requests)
        addIncarnations(&router, requests)
        addHostRequests(&router, requests)
        addOwnRequests(&router, requests)
        addReturnRequests(&router, requests, clearReturns)
        addPoolRequests(&router, requests)
        addGateTest(&router, requests)
        ConfigurationRouter.add(to: &router, requests)
        if requests.shared.settings.xapi != nil {
            router.refuse(
                [
                    LivesetCommand.name, GuestsCommand.name, PermitStartCommand.name, MoveMasterCommand.name,
                    LeaveCommand.name, EmergencyDisableCommand.name, DisableCommand.name, EnableCommand.name,
                ],
                with: AdminFailure(
                    .wrongPhase,
                    "XAPI controls this pool; nothing was changed; use 'xe' instead"
                )
            )
        }
        return router
    }

    private static func addReports(_ router: inout AdminRouter, _ shared: DaemonSharedState, _ log: DaemonLog)
    {
        router.on(FiguresCommand.self) { _, _ throws(AdminFailure) in FiguresReport(shared.facts()) }
        router.on(StatusCommand.self) { _, _ throws(AdminFailure) in StatusReport(shared.facts()) }
        router.on(EventsCommand.self) { command, _ throws(AdminFailure) in
            log.history.report(since: command.since, limit: command.limit)
        }
    }

    private static func addFlight(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(FlightSaveCommand.self) { _, peer throws(AdminFailure) in
            guard let flight = try requests.parts().flight else {
                throw AdminFailure(
                    .wrongPhase,
                    "this host records nothing: flight-recorder.memory = \"off\" in its configuration"
                )
            }
            let saved = try flight.store.save()
            requests.log.write(
                .flightRecording,
                .info,
                "\(peer.author(for: nil)) had the flight recording saved: \(saved.path)"
            )
            return saved
        }
    }

    private static func addManager(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        let shared = requests.shared
        router.on(LivesetCommand.self) { _, _ throws(AdminFailure) in
            let parts = try requests.parts()
            let isFencing = parts.fence.isGuestStopOrdered || parts.fence.fenceReason != nil
            guard var report = LivesetReport(shared.facts(), isFencing: isFencing) else {
                throw AdminFailure(
                    .notReady,
                    "the daemon does not know the pool's hosts and members yet; ask again"
                )
            }
            if let beats = parts.storage.read()?.beats { report.fill(beats) }
            report.failedNumber = shared.formerEnd?.number.rawValue
            if let end = shared.formerEnd,
                end.didFenceItself || parts.watchdog.current.facts?.causedLastReset == true
            {
                report.wasFenced = true
            }
            return report
        }
        router.on(GuestsCommand.self) { command, _ throws(AdminFailure) in
            let mayRun = shared.withGuests { guests in
                guests.managerReported(
                    running: command.running,
                    hasOnlyOthers: command.hasOnlyOthers,
                    now: BootClock().now()
                )
                guests.routes = command.routes
                guests.setPassage(command.passage)
                return guests.mayRun
            }
            if let beat = command.beat { shared.parts?.beat.publish(beat) }
            if let parts = shared.parts, let engine = parts.engine.status.read() {
                for request in command.requests(sparing: engine.spared) {
                    _ = parts.engineClient.request(request)
                }
            }
            if command.hasWritten { shared.parts?.areaNews?.announce() }
            if let parts = shared.parts, !shared.showGuests(to: parts.engineClient) {
                throw AdminFailure(.timedOut, "the daemon has too many requests waiting; report again")
            }
            return Accepted(message: mayRun ? "guests run here" : "no guest runs here")
        }
        router.on(PermitStartCommand.self) { command, _ throws(AdminFailure) in
            try permit(command, requests)
        }
    }

    /// Decides a start permit.
    ///
    /// The permit enters the history first, so that a concurrent fence finds it.
    ///
    /// The permit is decided twice. The first decision keeps a leaving host from recording a guest that never
    /// starts. The second uses a status taken after the engine knows of the guest. From then on the engine
    /// neither leaves nor disarms.
    private static func permit(
        _ command: PermitStartCommand,
        _ requests: OperatorRequests
    ) throws(AdminFailure) -> StartPermit {
        let parts = try requests.parts()
        let before = requests.shared.withGuests { guests in
            let before = guests
            guests.permitted(until: parts.engine.status.read()?.leaseUntil ?? .distantPast)
            return before
        }
        do throws(AdminFailure) {
            _ = try decide(command, parts, before.passage)
        } catch {
            requests.shared.withGuests { $0.refused(since: before) }
            throw error
        }
        do throws(AdminFailure) {
            guard requests.shared.showGuests(to: parts.engineClient) else {
                throw AdminFailure(.timedOut, "the daemon has too many requests waiting; ask again")
            }
            guard parts.engineClient.refreshStatus() else {
                throw AdminFailure(
                    .timedOut,
                    "the engine gave no answer within \(EngineClient.timeout); ask again"
                )
            }
            return try decide(command, parts, before.passage)
        } catch {
            requests.shared.withGuests { $0.refused(since: before) }
            _ = requests.shared.showGuests(to: parts.engineClient)
            throw error
        }
    }

    private static func decide(
        _ command: PermitStartCommand,
        _ parts: RunningParts,
        _ passage: GatePassage
    ) throws(AdminFailure) -> StartPermit {
        let isFencing = parts.fence.isGuestStopOrdered || parts.fence.fenceReason != nil
        let status = parts.engine.status.read()
        return try PermitRule.decide(
            command,
            status: status,
            isFencing: isFencing,
            mayBypassGate: parts.gate?.isInPlace == true && passage != .passes,
            now: BootClock().now()
        )
    }

    private static func addHostRequests(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(FenceCommand.self) { command, peer throws(AdminFailure) in
            let host = try requests.host(command.host, try requests.parts())
            return try requests.ask(
                .fence(host),
                "fence \(command.host)",
                by: command.by,
                peer: peer,
                message:
                    "the pool removes \(command.host); it fences itself, or is certified dead when its lease expires"
            )
        }
        router.on(FenceForGuestCommand.self) { command, peer throws(AdminFailure) in
            try requests.ask(
                .fenceForGuest(hasLostDisk: command.hasLostDisk),
                "reset this host, so that a VM can restart",
                by: "holdfast-manager",
                peer: peer,
                message: "this host fences itself"
            )
        }
        router.on(ConfirmOffCommand.self) { command, peer throws(AdminFailure) in
            let host = try requests.host(command.host, try requests.parts())
            return try requests.ask(
                .confirmOff(host),
                "confirm that \(command.host) is off",
                by: command.by,
                peer: peer,
                message: "\(command.host) counts as dead now [DEAD-4]; its VMs are restarted"
            )
        }
        router.on(ConfirmDeadCommand.self) { command, peer throws(AdminFailure) in
            try requests.mustConfirm(true, by: command.by, "")
            let host = try requests.host(command.host, try requests.parts())
            let isOwn = command.host == requests.shared.settings.host.name
            let author = peer.author(for: command.by)
            return try requests.ask(
                .confirmDead(host),
                "confirm that \(command.host) is dead",
                by: command.by,
                peer: peer,
                message: isOwn
                    ? "\(author) confirmed that no other host is called \(command.host), and no earlier"
                        + " incarnation of it runs [INC-2]; this host joins"
                    : "\(command.host) counts as dead, as confirmed by \(author) [DEAD-5]; its VMs are"
                        + " restarted"
            )
        }
        router.on(MoveMasterCommand.self) { command, peer throws(AdminFailure) in
            let host = try requests.host(command.host, try requests.parts())
            return try requests.ask(
                .moveMaster(host),
                "make \(command.host) master",
                by: command.by,
                peer: peer,
                message: "\(command.host) becomes master with the next view"
            )
        }
    }

    private static func addOwnRequests(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(LeaveCommand.self) { command, peer throws(AdminFailure) in
            try requests.ask(
                .leave,
                "stop being a member",
                by: command.by,
                peer: peer,
                message: "this host leaves with the next view and disarms; 'status' shows when it has left"
            )
        }
        @Sendable func stay(by name: String?, _ peer: AdminPeer) throws(AdminFailure) -> Accepted {
            try requests.ask(.stay, "remain a member", by: name, peer: peer, message: "this host stays")
        }
        router.on(StayCommand.self) { command, peer throws(AdminFailure) in try stay(by: command.by, peer) }
        router.on(RejoinCommand.self) { _, peer throws(AdminFailure) in
            let status = try requests.parts().engine.status.read()
            if status?.phase == .leaving { return try stay(by: "holdfast-manager", peer) }
            guard status?.phase == .left else {
                throw AdminFailure(
                    .wrongPhase,
                    "this host has not left the pool: there is nothing to join again"
                )
            }
            // A new run takes a new incarnation; the unit, or the lab, starts it at once.
            requests.log.write(.operatorRequest, .notice, "this host joins again: its daemon restarts")
            kill(getpid(), SIGTERM)
            return Accepted(message: "this host joins the pool again; 'holdfast status' shows when it has")
        }
        router.on(EmergencyDisableCommand.self) { command, peer throws(AdminFailure) in
            try requests.mustConfirm(
                command.isConfirmed,
                by: command.by,
                "this host would run without a watchdog, and nobody restarts its VMs until it is"
                    + " confirmed dead"
            )
            return try requests.ask(
                .emergencyDisable,
                "emergency disable of this host",
                by: command.by,
                peer: peer,
                message:
                    "this host announces that it is unguarded. It disarms once that is on the statefile or"
                    + " every other host has recorded it. Until then it still resets if its lease expires"
            )
        }
    }

    private static func addReturnRequests(
        _ router: inout AdminRouter,
        _ requests: OperatorRequests,
        _ clearReturns: @escaping @Sendable () -> Void
    ) {
        router.on(ClearQuarantineCommand.self) { command, peer throws(AdminFailure) in
            let isQuarantined = (try? requests.parts())?.engine.status.read()?.phase == .quarantined
            clearReturns()
            if requests.shared.parts == nil, requests.shared.settings.pool != nil {
                requests.shared.isUnconfirmedRecoveryCleared.store(true, ordering: .releasing)
                requests.log.write(
                    .operatorRequest,
                    .notice,
                    "\(peer.author(for: command.by)) asks: clear the quarantine"
                )
                return Accepted(
                    message: "this host joins as soon as it can; 'holdfast status' shows what it waits for"
                )
            }
            return try requests.ask(
                .clearQuarantine,
                "clear the quarantine",
                by: command.by,
                peer: peer,
                message: isQuarantined
                    ? "the counters are cleared; this host joins as soon as it can"
                    : "this host was not staying out, so only its counters were cleared; to let another host in,"
                        + " run the command on that host"
            )
        }
        router.on(ForceFormCommand.self) { command, peer throws(AdminFailure) in
            try requests.mustConfirm(
                command.isConfirmed,
                by: command.by,
                "you confirm that no other member of the last view runs anything; if one does, its VMs will"
                    + " run twice"
            )
            return try requests.ask(
                .forceForm,
                "form the pool by force",
                by: command.by,
                peer: peer,
                message: "this host forms the pool, as confirmed by \(peer.author(for: command.by))"
            )
        }
    }

    private static func addPoolRequests(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(DisableCommand.self) { command, peer throws(AdminFailure) in
            try requests.ask(
                .disable,
                "disable the pool",
                by: command.by,
                peer: peer,
                message: "the pool is disabled with the next view; each host disarms when it adopts it"
            )
        }
        router.on(EnableCommand.self) { command, peer throws(AdminFailure) in
            try requests.ask(
                .enable,
                "enable the pool",
                by: command.by,
                peer: peer,
                message:
                    "the pool is enabled once every configured host has joined; 'status' shows who is missing"
            )
        }
    }
}
