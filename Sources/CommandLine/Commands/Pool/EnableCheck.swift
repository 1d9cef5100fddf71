import DaemonAPI
import Health
import ManagerAPI
import PoolModel
import Statefile

/// Checks from the hosts' own reports that every host can be armed.
///
/// The pool disables itself again if one host cannot arm. So all hosts are checked first, and all obstacles
/// are reported together.
struct EnableCheck: Codable, Equatable {
    /// What was found about one host.
    struct Host: Codable, Equatable {
        var name: String
        /// Why the pool cannot be armed with the host; empty when it can.
        var obstacles: [Condition]
        /// Findings that do not prevent arming.
        var remarks: [Condition]
    }

    var hosts: [Host]
    var isReady: Bool { hosts.allSatisfy(\.obstacles.isEmpty) }

    /// The obstacles and remarks of each named host that has any.
    func reasonsByHost(of names: [String]) -> [String: String] {
        let reported = hosts.filter { names.contains($0.name) && !($0.obstacles + $0.remarks).isEmpty }
        return reported.reduce(into: [:]) {
            $0[$1.name] = ($1.obstacles + $1.remarks).map { $0.text() }.joined(separator: "; ")
        }
    }

    /// `reasonsByHost` as one line; nil if there are no reasons.
    func reasons(of names: [String]) -> String? {
        let reported = reasonsByHost(of: names).sorted { $0.key < $1.key }.map(\.value)
        return reported.isEmpty ? nil : reported.joined(separator: "; ")
    }

    /// The hosts whose watchdog was refused since `former`, each with the reason and the next step.
    ///
    /// An error that `former` already shows may have been fixed. `Arming` reports it only if it persists.
    static func refusals(in report: HostListReport, since former: HostListReport) -> [String] {
        report.hosts.compactMap { host in
            let known = former.hosts.first { $0.name == host.name }?.facts?.watchdogError
            guard let error = host.facts?.watchdogError, error != known else { return nil }
            return "\(host.name) could not be armed: \(error)"
        }
    }

    /// How long a restarted daemon may need to answer, find statefile and peers, and have that reported.
    static let settling = TimeSpan.seconds(10)

    /// Whether the check fails although every manager reports, so that a newer report may pass it.
    static func mayPassSoon(_ report: HostListReport) -> Bool {
        report.hosts.allSatisfy { $0.facts != nil } && !EnableCheck(report).isReady
    }

    /// Checks every host.
    ///
    /// All hosts must be configured with `statefile`, unless it is nil.
    init(_ report: HostListReport, statefile: StatefileAddress? = nil) {
        hosts = report.hosts.map { Host($0, among: report.hosts, statefile: statefile) }
    }
}

extension EnableCheck.Host {
    /// The clock difference above which a remark is added; the pool itself never compares clocks.
    static let clockSeconds: Int64 = 15

    /// Checks `host` against all `hosts` of the pool.
    ///
    /// A silent host is reported once, and not again by each peer that cannot hear it.
    init(_ host: HostSummary, among hosts: [HostSummary], statefile: StatefileAddress? = nil) {
        name = host.name
        obstacles = []
        remarks = []
        defer {
            (obstacles, remarks) = (obstacles.map { $0.on(host.name) }, remarks.map { $0.on(host.name) })
        }
        guard let facts = host.facts else {
            let age = host.reportAgeMilliseconds.map { "has written nothing for \(TimeText.span(Int($0)))" }
            obstacles = [Condition(.managerUnseen, ["silence": age ?? "has never reported"])]
            return
        }
        obstacles = facts.obstacles
        let speaking = Set(hosts.filter { $0.facts?.phase != nil }.map(\.name))
        let unheard = facts.unheard.filter(speaking.contains)
        if !unheard.isEmpty { obstacles.append(Condition(.hostDeaf, ["peers": PlainWords.list(unheard)])) }
        if let statefile, facts.phase != nil, facts.statefile != "\(statefile)" {
            obstacles.append(Condition(.otherStatefile, ["own": facts.statefile, "path": "\(statefile)"]))
        }
        if let error = facts.watchdogError { remarks.append(Condition(.watchdogNotArmed, ["error": error])) }
        if let clock = Self.clock(of: host) { remarks.append(clock) }
        let versions = Set(hosts.compactMap { $0.facts?.version }.filter { !$0.isEmpty })
        if versions.count > 1, facts.version != versions.max() {
            remarks.append(Condition(.mixedVersions, ["versions": PlainWords.list(versions.sorted())]))
        }
    }

    /// Nil unless the host's clock is far from this host's.
    static func clock(of host: HostSummary) -> Condition? {
        guard let ahead = host.clockAheadSeconds, abs(ahead) > clockSeconds else { return nil }
        let details = ["seconds": "\(abs(ahead))", "direction": ahead > 0 ? "ahead of" : "behind"]
        return Condition(.clockApart, .host(host.name), details)
    }
}
