package import Control
import DaemonAPI
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import ManagerCore
import PoolModel

/// Answers the commands of `manager.sock` from the shared state.
///
/// The loop writes a request into this host's record area. Its addressees read it there, carry it out and
/// answer. No handler waits for that, because one thread serves all callers. The request
/// is *pending*, and the caller polls with its id.
package enum ManagerRouter {
    /// Creates the router over the shared state.
    package static func make(_ shared: ManagerSharedState) -> AdminRouter {
        var router = AdminRouter()
        addRequests(&router, shared)
        addPool(&router, shared)
        addSettings(&router, shared)
        router.on(WakeCommand.self) { command, _ throws(AdminFailure) in
            shared.wake(for: command.rows)
            return Accepted(message: "awake")
        }
        router.on(VMListCommand.self) { _, _ throws(AdminFailure) in try reports(shared).assumingArmed.list()
        }
        router.on(HostListCommand.self) { _, _ throws(AdminFailure) in
            let view = shared.view
            guard view.readAt != nil else { throw notOpen(view) }
            return try reports(shared).hosts(now: BootClock().now(), wallSeconds: WallClock.secondsSince1970)
        }
        router.on(VMWhyCommand.self) { command, _ throws(AdminFailure) in
            guard let report = try reports(shared).assumingArmed.why(command.vm, time: timeText) else {
                throw unknown(command.vm)
            }
            return report
        }
        router.on(PoolCheckCommand.self) { command, _ throws(AdminFailure) in
            let view = shared.view
            // The areas must have been read. A pool that was never enabled has no record in them.
            guard view.core?.payloads.isEmpty == false else { throw notOpen(view) }
            return ReportBuilder(view).assumingArmed.check(command.vm)
        }
        router.on(HostWhyCommand.self) { command, _ throws(AdminFailure) in
            try reports(shared).host(try row(command.host, shared.view))
        }
        router.on(HistoryCommand.self) { command, _ throws(AdminFailure) in
            try reports(shared).history(command)
        }
        router.on(SequenceCommand.self) { _, _ throws(AdminFailure) in
            // Wait for a reading: the local copy of a host that has just booted is from before its reboot.
            guard shared.view.readAt != nil else { throw notOpen(shared.view) }
            return .init(try reports(shared).sequence)
        }
        router.on(ConditionsCommand.self) { _, _ in
            let (view, builder) = (shared.view, ReportBuilder(shared.view))
            return ConditionsCommand.Reply(
                conditions: shared.services.ownConditions + builder.vmConditions
                    + builder.poolConditions(shared.outlook, now: BootClock().now()),
                acknowledged: view.record?.settings.acknowledgedCodes ?? []
            )
        }
        router.on(ManagerStatusCommand.self) { _, _ in
            ReportBuilder(shared.view).status(now: BootClock().now())
        }
        return router
    }

    private static func addRequests(_ router: inout AdminRouter, _ shared: ManagerSharedState) {
        router.on(SubmitCommand.self) { command, peer throws(AdminFailure) in
            try ask(command.request.body, command.by, peer, shared)
        }
        router.on(PoolAuditCommand.self) { _, peer throws(AdminFailure) in
            try ask(AuditRequest(), nil, peer, shared)
        }
        router.on(VMAdmitCommand.self) { command, peer throws(AdminFailure) in
            guard command.uuid != StartHook.probeUUID else {
                throw AdminFailure(.refusedByMaster, StartHook.probeRefusal)
            }
            return try ask(command.attempt, nil, peer, shared)
        }
        router.on(RequestStatusCommand.self) { command, _ throws(AdminFailure) in
            try status(of: command.request, shared)
        }
        router.on(ProgressCommand.self) { command, _ throws(AdminFailure) in
            guard let progress = try reports(shared).progress(of: command.request.body) else {
                throw notOpen(shared.view)
            }
            return progress
        }
        router.on(HostRowCommand.self) { command, _ throws(AdminFailure) in
            let name = command.host ?? shared.view.host
            return HostRowCommand.Reply(name: name, row: try row(name, shared.view))
        }
    }

    /// Refuses to answer while it is unknown which VMs the pool has.
    static func reports(_ shared: ManagerSharedState) throws(AdminFailure) -> ReportBuilder {
        let view = shared.view
        guard let why = view.whyRecordIsUnknown else { return ReportBuilder(view) }
        throw AdminFailure(.notReady, "the pool's VMs are not known on this host: \(why)")
    }

    private static func timeText(_ wallSeconds: Int64) -> String {
        Date(timeIntervalSince1970: Double(wallSeconds)).ISO8601Format()
    }

    // MARK: Requests

    private static func ask(
        _ kind: any Request,
        _ by: String?,
        _ peer: AdminPeer,
        _ shared: ManagerSharedState
    ) throws(AdminFailure) -> RequestStatus {
        let view = shared.view
        guard view.core != nil else { throw notOpen(view) }
        // Let a shutdown through: the loop must hear of it, although no master answers.
        let isShutdown = (kind as? MaintenanceRequest)?.endingBoot != nil
        guard kind.addressee != .master || view.liveset?.poolState != .disabled || isShutdown else {
            throw AdminFailure(.wrongPhase, RequestRules.whileDisabled)
        }
        return try status(of: shared.ask(kind, by: peer.author(for: by), isReader: peer.mayOnlyAsk), shared)
    }

    private static func notOpen(_ view: ManagerView) -> AdminFailure {
        let reason = view.errors[.recordOpening] ?? "they are being opened"
        return AdminFailure(.notReady, "the pool's record areas cannot be used yet: \(reason)")
    }

    private static func status(of id: String, _ shared: ManagerSharedState) throws(AdminFailure)
        -> RequestStatus
    {
        switch shared.progress(of: id) {
        case .answered(let answer):
            guard answer.isAccepted else {
                let code = answer.code.map(AdminErrorCode.init) ?? .refusedByMaster
                throw AdminFailure(code, answer.text)
            }
            var status = RequestStatus(id: id, state: .accepted, message: answer.text)
            status.answers = answer.byHost
            return status
        case .waiting(.master):
            return RequestStatus(
                id: id,
                state: .pending,
                message: ReportBuilder(shared.view).whatRequestsWaitFor()
            )
        case .waiting(.hook):
            let view = shared.view
            var status = RequestStatus(id: id, state: .pending, message: "it waits for this host's manager")
            status.answers = view.interimRefusals[id].map {
                [view.host: HostAnswer(id: id, isAccepted: false, text: $0)]
            }
            return status
        case .waiting(.everyHost), .waiting(.host):
            var status = RequestStatus(id: id, state: .pending, message: "it waits for the answers of hosts")
            status.answers = shared.view.answers(to: id)
            return status
        case .unknown:
            throw AdminFailure(
                .unknownRequest,
                "there is no request '\(id)' on this host; ask on the host that took it"
            )
        }
    }

    static func row(_ name: String, _ view: ManagerView) throws(AdminFailure) -> Int {
        if let row = view.hosts.firstIndex(of: name), !name.isEmpty { return row }
        guard !view.hosts.isEmpty else { throw notOpen(view) }
        let table = view.hosts.filter { !$0.isEmpty }.joined(separator: ", ")
        throw AdminFailure(.unknownHost, "there is no host '\(name)' in the pool's host table (\(table))")
    }

    private static func unknown(_ name: String) -> AdminFailure {
        AdminFailure(.unknownVM, RequestRules.unknown(name))
    }
}
