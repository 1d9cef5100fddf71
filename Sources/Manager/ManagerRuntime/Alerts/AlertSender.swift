package import Config
package import DaemonAPI
import LinuxPlatform
package import Logging
package import ManagerAPI
package import ManagerCore
import PoolModel
import Synchronization

/// Brings incidents to the receivers.
///
/// Each receiver has its own thread, so a hanging receiver delays neither the others nor the caller. No lock
/// is held during a transfer.
package final class AlertSender: Sendable {
    private struct Route {
        var receiver: ReceiverSettings
        var schedule: ReceiverSchedule
        var report = ReceiverReport()
        /// Wakes the route's thread, which ends when its waker is no longer in use.
        let waker: Waker
        var isChecked = false
    }
    private struct State {
        var settings = AlertSettings()
        var routes: [String: Route] = [:]
        var incidents: [Incident] = []
        var isSender = false

        /// The incidents that this host may send; only the master knows whether an open incident is still
        /// open.
        var sendable: [Incident] { incidents.filter { isSender || $0.state != .open } }
    }
    private enum Job {
        case check(ReceiverSettings)
        case send(IncidentText, ReceiverSettings, isFirst: Bool)
        case wait(until: MonotonicInstant)
    }

    private let state = Mutex(State())
    private let host: String

    private let log: Logger

    /// A sender without receivers.
    package init(host: String, log: Logger) {
        self.host = host
        self.log = log
    }

    package var settings: AlertSettings { state.withLock { $0.settings } }

    /// Puts settings in force, at any time.
    ///
    /// A receiver that keeps its name keeps its history.
    package func use(_ settings: AlertSettings) {
        state.withLock { state in
            guard state.settings != settings else { return }
            let former = state.routes
            state.settings = settings
            state.routes = [:]
            for receiver in settings.receivers {
                guard var route = former[receiver.name] ?? open(receiver) else { continue }
                route.receiver = receiver
                route.schedule.pace = receiver.pace
                route.isChecked = false
                route.schedule.retryNow()
                state.routes[receiver.name] = route
            }
            for route in former.values { route.waker.wake() }
        }
    }

    /// Takes the present incidents; it does not block.
    package func submit(_ incidents: [Incident], isSender: Bool) {
        state.withLock { state in
            guard state.incidents != incidents || state.isSender != isSender else { return }
            state.incidents = incidents
            state.isSender = isSender
            for name in Array(state.routes.keys) { state.routes[name]?.schedule.keep(incidents) }
            for route in state.routes.values { route.waker.wake() }
        }
    }

    /// Queues one test message for a receiver, or for all.
    ///
    /// It ignores levels and limits, and is not retried.
    package func test(_ name: String?) throws(AdminFailure) {
        try state.withLock { state throws(AdminFailure) in
            let names = state.routes.keys.sorted()
            guard !names.isEmpty, name.map(names.contains) ?? true else {
                let known = names.isEmpty ? "none" : names.joined(separator: ", ")
                throw AdminFailure(
                    .wrongPhase,
                    "there is no receiver \(name.map { "'\($0)'" } ?? "of alerts") (this manager knows: \(known)); add"
                        + " one with 'holdfast pool set', as docs/how-to/monitoring.md describes"
                )
            }
            for name in name.map({ [$0] }) ?? names {
                state.routes[name]?.report.isTesting = true
                state.routes[name]?.waker.wake()
            }
        }
    }

    package var isSender: Bool { state.withLock { $0.isSender } }

    /// The receivers, by name.
    package var receivers: [ReceiverReport] {
        state.withLock { state in
            state.routes.sorted { $0.key < $1.key }.map { name, route in
                var report = route.report
                report.name = name
                report.kind = route.receiver.kind.rawValue
                report.droppedCount = route.schedule.droppedCount
                report.waitingCount = route.schedule.waitingCount(state.sendable)
                return report
            }
        }
    }

    // MARK: The thread of one receiver

    private func open(_ receiver: ReceiverSettings) -> Route? {
        do throws(SystemError) {
            let (name, waker) = (receiver.name, try Waker())
            _ = try PlatformThread.start(name: "hf-alerts", stackByteCount: 1 << 20) {
                self.serve(name, waker)
            }
            return Route(
                receiver: receiver,
                schedule: ReceiverSchedule(receiver.pace, since: BootClock().now()),
                waker: waker
            )
        } catch {
            log.error("the receiver '\(receiver.name)' gets no alerts: \(error); restart holdfast-manager")
            return nil
        }
    }

    private func serve(_ name: String, _ waker: Waker) {
        while let job = nextJob(name, waker) {
            switch job {
            case .wait(let instant): _ = waker.wait(until: instant)
            case .check(let receiver):
                let error = attempt(CurlTransfer(receiver: receiver).check)
                if let error { log.error("this host cannot send alerts to '\(name)': \(error)") }
                state.withLock { $0.routes[name]?.report.error = error }
            case .send(let text, let receiver, let isFirst):
                let transfer = CurlTransfer(receiver: receiver)
                let error = attempt { () throws(DeliveryError) in
                    try transfer.send(text, isFirst: isFirst)
                }
                finish(text.incident, name, error)
            }
        }
    }

    private func attempt(_ body: () throws(DeliveryError) -> Void) -> String? {
        do { try body() } catch { return error.description }
        return nil
    }

    private func nextJob(_ name: String, _ waker: Waker) -> Job? {
        let (now, wallSeconds) = (BootClock().now(), WallClock.secondsSince1970)
        return state.withLock { state in
            guard let route = state.routes[name], route.waker === waker else { return nil }
            state.routes[name]?.isChecked = true
            guard route.isChecked else { return .check(route.receiver) }
            let next =
                route.report.isTesting
                ? (testIncident(wallSeconds), now) : route.schedule.next(state.sendable, now: now)
            guard let (incident, at) = next, at <= now else {
                return .wait(until: next?.1 ?? now + .seconds(3600))
            }
            let text = IncidentText(
                incident: incident,
                settings: state.settings,
                host: host,
                wallSeconds: wallSeconds
            )
            return .send(
                text,
                route.receiver,
                isFirst: !incident.isContinued && !route.schedule.hasHeard(of: incident)
            )
        }
    }

    private func finish(_ incident: Incident, _ name: String, _ error: String?) {
        let now = BootClock().now()
        let former = state.withLock { state -> ReceiverReport? in
            guard var route = state.routes[name] else { return nil }
            defer { state.routes[name] = route }
            route.report.kind = route.receiver.kind.rawValue
            let former = route.report
            route.report.error = error
            if error == nil {
                route.report.sentCount += 1
                route.report.lastSentWallSeconds = WallClock.secondsSince1970
            } else {
                route.report.failedCount += 1
            }
            if incident.state == .test {
                route.report.isTesting = false
                route.report.testError = error
                if error == nil { route.schedule.retryNow() }
            } else if error == nil {
                route.schedule.sent(incident, now: now)
            } else {
                route.schedule.failed(now: now)
            }
            return former
        }
        let what = "the message about incident \(incident.id) (\(incident.state.rawValue))"
        if let error, former?.error == nil || former?.failedCount == 0 {
            let next = incident.state == .test ? "" : "; it is sent again until it arrives"
            log.error("\(what) did not reach '\(name)': \(error)\(next)")
        } else if error == nil {
            log.info("\(what) reached '\(name)'")
        }
    }

    private func testIncident(_ wallSeconds: Int64) -> Incident {
        let title = "Test message from \(host)"
        var problem = Problem(
            kind: "test",
            alertName: "HoldfastTest",
            subject: host,
            level: .warning,
            title: title,
            message: "somebody ran 'holdfast alerts test' on \(host)"
        )
        problem.sinceWallSeconds = wallSeconds
        var incident = Incident(
            id: "test-\(wallSeconds)-\(host)",
            openedWallSeconds: wallSeconds,
            level: .warning,
            title: title
        )
        incident.state = .test
        incident.problems = [problem]
        return incident
    }
}
