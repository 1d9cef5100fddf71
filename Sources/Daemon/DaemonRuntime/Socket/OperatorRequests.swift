import Config
import Control
import DaemonAPI
import LivesetEngine
import NodeRuntime
import PoolModel
import StatefileLayout

/// Passes operator requests to the engine and reports the results.
struct OperatorRequests: Sendable {
    let shared: DaemonSharedState
    let log: DaemonLog

    /// The running parts, or a refusal that says why there are none.
    func parts() throws(AdminFailure) -> RunningParts {
        if let parts = shared.parts { return parts }
        guard let why = shared.facts().statefileError, why != HeaderReading.notYet else {
            throw AdminFailure(.notReady, "the daemon has not read the statefile yet; ask again")
        }
        throw AdminFailure(.notReady, "\(JoinMessage.noStatefile) (\(why))")
    }

    /// The row of a host by its name.
    func host(_ name: String, _ parts: RunningParts) throws(AdminFailure) -> HostIndex {
        if let host = parts.header.host(named: name) { return host }
        let known = parts.header.hostList
        throw AdminFailure(
            .unknownHost,
            "there is no host '\(name)' in the pool's host table, which has: \(known)"
        )
    }

    /// Sends the request to the engine, logs it with the answer, and returns `message` if it is accepted.
    func ask(
        _ request: OperatorRequest,
        _ what: String,
        by: String?,
        peer: AdminPeer,
        message: String
    ) throws(AdminFailure) -> Accepted {
        let parts = try parts()
        let who = peer.author(for: by)
        guard let answer = parts.engineClient.ask(request) else {
            log.write(.operatorRequest, .error, "\(who) asks: \(what): the engine gave no answer")
            throw AdminFailure(
                .timedOut,
                "the engine gave no answer within \(EngineClient.timeout); check 'holdfast status' before"
                    + " trying again"
            )
        }
        let level: EventLevel = answer == .accepted ? .notice : .info
        log.write(.operatorRequest, level, "\(who) asks: \(what): \(answer)", ["REQUEST": what])
        let status = parts.engine.status.read()
        switch answer {
        case .accepted: return Accepted(message: message)
        case .guestsRun:
            throw AdminFailure(
                .guestsRun,
                "refused: guests run on this host; move or stop them first, then ask again"
            )
        case .wrongPhase
        where status.map { $0.isolatedSince != nil && !$0.peers[$0.own].mayWithdraw } == true:
            throw AdminFailure(
                .wrongPhase,
                "refused: this host is cut off and waits behind its gate, and its VMs may run elsewhere by now;"
                    + " repair its network, or reset it with 'holdfast host fence \(shared.settings.host.name)'"
            )
        case .wrongPhase:
            let phase = status.map { PhaseWord($0.phase).rawValue } ?? "starting"
            let isCutOff = status?.isolatedSince != nil
            throw AdminFailure(
                .wrongPhase,
                "refused: this host is \(isCutOff ? "cut off" : phase), which does not allow: \(what)"
            )
        case .wrongHost:
            throw AdminFailure(.wrongHost, "refused: the host's state does not allow this request: \(what)")
        }
    }

    /// Refuses a request that lacks a confirmation or the operator's name.
    func mustConfirm(_ isConfirmed: Bool, by: String, _ consequence: String) throws(AdminFailure) {
        guard isConfirmed else { throw AdminFailure(.notConfirmed, "not confirmed: \(consequence)") }
        guard !by.isEmpty else {
            throw AdminFailure(
                .notConfirmed,
                "the operator's name is needed: it is recorded with the time"
            )
        }
    }
}
