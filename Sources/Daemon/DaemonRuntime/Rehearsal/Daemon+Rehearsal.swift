import Config
import Control
import DaemonAPI
package import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolChange
package import PoolModel
import StatefileLayout
import Synchronization

/// What `holdfast-rehearse` gets from the daemon's start-up.
package struct RehearsalStart {
    package let record: RehearsalRecord
    package let found: HeaderFound
    package let shared: DaemonSharedState
    package let boot: BootID
    package let waker: Waker
    package let disarmed: DisarmedWatchdog
}

/// Rehearses until the daemon exits.
package typealias Rehearsal = (Daemon) -> (RehearsalStart) throws(StartFailure) -> Void

// `holdfastd` has only the real engine, and `holdfast-rehearse` only that of a rehearsal ([REH-2]).
extension Daemon {
    private static let rehearsalProgram = "holdfast-rehearse"

    /// Replaces this process by `holdfast-rehearse` if a rehearsal is on; call it before any thread starts.
    ///
    /// The process keeps its id and its arguments, so systemd sees one service.
    static func handOverToRehearsal(_ settings: DaemonSettings) {
        guard
            RehearsalRecord.read(in: RehearsalRecord.folder(in: settings.paths.stateDirectory))?.isOn == true,
            rehearsalObstacle(settings) == nil
        else { return }
        let error = OwnProgram.replace(by: OwnProgram.sibling(rehearsalProgram))
        StandardError.write(
            "holdfastd: \(error); the rehearsal ends on this host; install the package again\n"
        )
    }

    private static func rehearsalObstacle(_ settings: DaemonSettings) -> String? {
        stored("watchdog") == nil && settings.xapi == nil
            ? nil : "this host was found armed, so its state directory was out of date"
    }

    /// Decides at the start whether this run rehearses.
    func prepareRehearsal(_ shared: DaemonSharedState, _ runs: RunStore) {
        guard shared.rehearsal.record?.isOn == true else { return }
        if let obstacle = Daemon.rehearsalObstacle(settings) { return endRehearsal(shared, obstacle) }
        guard rehearsal != nil else {
            return endRehearsal(
                shared,
                "\(Daemon.rehearsalProgram) cannot be started; install the package again"
            )
        }
        shared.rehearsal.state.withLock { $0.isRehearsing = true }
        shared.warn(RehearsalRequests.warning)
        // Otherwise crashes of this run would fence the host once the pool goes live.
        runs.note(isMember: false)
    }

    /// The rehearsal that is on; nil if it has ended, or does not fit the statefile and ends now.
    func rehearsalRecord(fitting found: HeaderFound, _ shared: DaemonSharedState) -> RehearsalRecord? {
        guard let record = shared.rehearsal.record, record.isOn else { return nil }
        guard record.generation == found.header.generation.uuid,
            record.liveset.hosts == settings.pool?.names ?? found.header.hostNames
        else {
            endRehearsal(shared, "the statefile was formatted again, or its hosts have changed")
            return nil
        }
        return record
    }

    /// Lets the next run rehearse if that was planned.
    ///
    /// This run has stopped, and is disarmed.
    func commitRehearsal(_ shared: DaemonSharedState) {
        do { try shared.rehearsal.commit() } catch {
            log.note(.rehearsal, .error, "this host cannot take part in the rehearsal: \(error)")
        }
    }

    private func endRehearsal(_ shared: DaemonSharedState, _ reason: String) {
        shared.rehearsal.end(reason)
        log.note(.rehearsal, .notice, "the rehearsal is over: \(reason)")
        do { try shared.rehearsal.save() } catch {
            log.note(.rehearsal, .error, "the end of the rehearsal cannot be saved: \(error)")
        }
    }
}

extension DaemonRouter {
    static func addRehearsal(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        let (shared, queue) = (requests.shared, requests.shared.rehearsal)
        router.on(RehearsalCommand.self) { _, _ throws(AdminFailure) in
            queue.report(shared.settings.timing, generation: shared.parts?.header.generation.uuid)
        }
        router.on(RehearsalBeginCommand.self) { command, peer throws(AdminFailure) in
            if queue.record?.isOn == true { return Accepted(message: "the pool rehearses already") }
            let (parts, status) = (try requests.parts(), StatusReport(shared.facts()))
            let armed = status.hosts.filter { $0.isHeard && $0.phase == .member }.map(\.name)
            guard parts.fence.phase.isDisarmed, armed.isEmpty else {
                throw AdminFailure(
                    .wrongPhase,
                    "an armed pool does not rehearse, and nothing was changed; 'holdfast pool ha-disable' disarms it"
                )
            }
            let by = command.by ?? "user \(peer.userID)"
            queue.state.withLock {
                $0.request = (by, BootClock().now() + .seconds(30))
                $0.obstacle = nil
            }
            return Accepted(message: "this host begins a rehearsal, and the others follow")
        }
        router.on(RehearsalEndCommand.self) { command, peer throws(AdminFailure) in
            guard try requests.endRehearsal("\(command.by ?? "user \(peer.userID)") has ended it") else {
                return Accepted(message: "this host does not rehearse")
            }
            return Accepted(message: "the rehearsal ends; high availability stays off")
        }
    }
}

extension OperatorRequests {
    /// Ends this host's rehearsal; false if none was on.
    func endRehearsal(_ reason: String) throws(AdminFailure) -> Bool {
        guard shared.rehearsal.end(reason) else { return false }
        do { try shared.rehearsal.save() } catch {
            throw AdminFailure(
                .failed,
                "the end of the rehearsal cannot be saved: \(error); repair that disk"
            )
        }
        return true
    }
}
