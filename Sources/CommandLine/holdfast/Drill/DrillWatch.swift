import DaemonAPI
import ManagerAPI

/// Measures a drill from what another host reports.
///
/// It is pure.
///
/// Times count from the drilled host's last sign of life, because no two clocks are compared.
struct DrillWatch {
    /// A step with its prediction and its measurement, in milliseconds after the fault.
    struct Line: Codable, Equatable {
        var step: String
        var earliestMilliseconds: Int
        /// Nil where Holdfast promises no time.
        var latestMilliseconds: Int?
        /// Nil until it is seen.
        var measuredMilliseconds: Int?
        /// It was seen, and no later than predicted.
        var isAsPredicted = false
    }

    private let outlook: DrillOutlook
    private let before: HostReport
    private let timing: TimingReport
    /// The VMs that have to run again, each with the order that it ran by.
    private let lost: [VMReport]
    /// The last sign of life, and each sight, in milliseconds of the observer's boot clock.
    private var lastSign: Int?
    private var seen: [DrillOutlook.Sight: Int] = [:]
    private var restartedAt: Int?

    init(_ outlook: DrillOutlook, host: HostReport, timing: TimingReport, lost: [VMReport]) {
        (self.outlook, before, self.timing, self.lost) = (outlook, host, timing, lost)
    }

    var hasBegun: Bool { !seen.isEmpty }
    var isComplete: Bool { lines.allSatisfy { $0.measuredMilliseconds != nil } }
    /// Whether only the VMs are still missing.
    var awaitsVMs: Bool { seen[.certified] != nil && !lost.isEmpty && restartedAt == nil }

    mutating func take(_ status: StatusReport) {
        guard let host = status.hosts.first(where: { $0.name == before.name }) else { return }
        let now = Int(status.takenAtNanoseconds / 1_000_000)
        let isSameRun = host.incarnation == before.incarnation
        if !hasBegun, isSameRun, let age = host.heartbeatAgeMilliseconds { lastSign = now - age }
        for step in outlook.steps where seen[step.sight] == nil {
            let isSeen =
                switch step.sight {
                case .unheard: !host.isHeard || !isSameRun
                case .removed:
                    host.standing != .member || host.removedIn != before.removedIn || hasNewLife(host, status)
                case .certified: host.certificate?.number ?? 0 >= before.incarnation.number
                case .heardAgain:
                    !isSameRun && host.incarnation.number == before.incarnation.number && isWell(host)
                }
            if isSeen { seen[step.sight] = now }
        }
    }

    /// Notes whether every lost VM runs by a new order; `now` is in milliseconds of the boot clock.
    mutating func take(_ list: VMListReport, now: Int) {
        let areBack = lost.allSatisfy { former in
            list.vms.contains {
                $0.name == former.name && $0.state == "running" && $0.orderID != former.orderID
            }
        }
        if areBack, restartedAt == nil { restartedAt = now }
    }

    private func isWell(_ host: HostReport) -> Bool {
        host.standing == .member && host.phase == .member && host.isHeard
    }

    /// One view may remove a life and admit the next ([FAULT-9]).
    private func hasNewLife(_ host: HostReport, _ status: StatusReport) -> Bool {
        host.incarnation.number > before.incarnation.number && status.epoch > before.epoch
    }

    var lines: [Line] {
        // The last sign is up to one interval older than the fault, and a status is up to 0.5 s old.
        let slack = max(timing.heartbeatIntervalMilliseconds, timing.roundIntervalMilliseconds) + 500
        func since(_ instant: Int?) -> Int? { instant.flatMap { instant in lastSign.map { instant - $0 } } }
        var lines = outlook.steps.map { step in
            var line = Line(step: words(step.sight), earliestMilliseconds: step.earliestMilliseconds)
            let (latest, measured) = (step.latestMilliseconds + slack, since(seen[step.sight]))
            (line.latestMilliseconds, line.measuredMilliseconds) = (latest, measured)
            line.isAsPredicted = measured.map { $0 <= latest } ?? false
            return line
        }
        if !lost.isEmpty {
            let step = lost.count == 1 ? "its VM runs again" : "its \(lost.count) VMs run again"
            var line = Line(step: step, earliestMilliseconds: lines.last?.earliestMilliseconds ?? 0)
            (line.measuredMilliseconds, line.isAsPredicted) = (since(restartedAt), restartedAt != nil)
            lines.append(line)
        }
        return lines
    }

    private func words(_ sight: DrillOutlook.Sight) -> String {
        switch sight {
        case .unheard: "it is no longer heard"
        case .removed: "a view removes it"
        case .certified: "it is certified dead"
        case .heardAgain: "its new daemon is a member"
        }
    }
}

extension DrillWatch.Line {
    var predicted: String {
        let earliest = TimeText.span(earliestMilliseconds)
        return latestMilliseconds.map { "\(earliest) to \(TimeText.span($0))" } ?? "\(earliest) or later"
    }

    var measured: String {
        guard let measuredMilliseconds else { return "not seen" }
        let remark =
            !isAsPredicted ? " (late)" : measuredMilliseconds < earliestMilliseconds ? " (sooner)" : ""
        return TimeText.span(measuredMilliseconds) + remark
    }
}
