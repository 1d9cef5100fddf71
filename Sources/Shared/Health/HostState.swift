package import DaemonAPI

/// How one host is, as another one sees it; the raw values complete "lab2 is ...".
package enum HostState: String, Sendable {
    case ok
    case unknown = "not known here"
    case inMaintenance = "in maintenance"
    case enteringMaintenance = "entering maintenance"
    case unguarded
    case notAnswering = "not answering"
    case disarming
    case notArmed = "not armed"
    case left = "out of the pool"
    case off
    case joining
    case quarantined = "staying out"
    case resetting
    case leaving
    case beingStopped = "being stopped"
    case notHeard = "not heard"
    case answering
    case withoutStorage = "without storage"
    case linkDown = "link down"
    case managerSilent = "manager silent"

    /// `conditions` are the manager's, and `hasReported` says that the host's manager works.
    package init(of host: HostReport, in report: StatusReport, _ conditions: [Condition], hasReported: Bool) {
        let codes = conditions.filter { $0.subject == .host(host.name) }.map(\.code)
        let isInMaintenance = codes.contains(.hostInMaintenance)
        if report.hasLeft, !host.isOwn {
            self = .unknown
        } else if isInMaintenance, host.phase == .left || !host.isInLiveset {
            self = .inMaintenance
        } else if host.phase == .unguarded {
            self = .unguarded
        } else if report.isHAOff {
            self = report.sees(host) || hasReported ? HostState.ofUnarmed(host, report) : .notAnswering
        } else if let fault = HostState.fault(of: host, report) {
            self = fault
        } else {
            self =
                isInMaintenance ? .enteringMaintenance : codes.contains(.managerSilent) ? .managerSilent : .ok
        }
    }

    package var tone: Headline.Tone {
        switch self {
        case .ok: .good
        case .unknown, .inMaintenance, .enteringMaintenance, .leaving, .answering: .info
        case .disarming, .notArmed, .left, .joining, .withoutStorage, .linkDown, .managerSilent: .warning
        case .unguarded, .notAnswering, .off, .quarantined, .resetting, .beingStopped, .notHeard: .bad
        }
    }

    private static func ofUnarmed(_ host: HostReport, _ report: StatusReport) -> HostState {
        let isArmed = host.isOwn && report.fencing.isArmed && report.fencing.isUnstoppable != true
        return isArmed || host.phase == .member ? .disarming : .notArmed
    }

    private static func fault(of host: HostReport, _ report: StatusReport) -> HostState? {
        if host.phase == .left { return .left }
        guard report.sees(host) else {
            let isOff = report.phase == .member && !host.isInLiveset && host.removedFor != nil
            return isOff ? .off : .notAnswering
        }
        switch host.phase {
        case .empty, .joining, .disabled: return .joining
        case .quarantined: return .quarantined
        case .fenced: return .resetting
        case .leaving: return .leaving
        case .member, .left, .unguarded: break
        }
        if host.standing == .removed { return host.isInLiveset ? .beingStopped : .off }
        if !host.isHeard || report.isLate(host) { return .notHeard }
        if !host.isOwn, !report.statefile.isLive { return .answering }
        if !host.isStorageLive { return .withoutStorage }
        return LinkVerdict(of: host, in: report) == .down ? .linkDown : nil
    }
}
