import AdminProtocol
import StatefileMedium

/// What has to be well on every host before a pool is armed, from what the hosts say of themselves.
///
/// Whoever arms a pool with one host that cannot follow gets a pool that disables itself again; so each
/// reason is looked for first, on all hosts, and all are told at once.
struct EnableCheck: Encodable, Equatable {
    /// What was found about one host.
    struct Host: Encodable, Equatable {
        var name: String
        /// Why the pool cannot be armed with it, in sentences; empty when it can.
        var obstacles: [String]
        /// What is worth knowing and stops nothing.
        var remarks: [String]
    }

    var hosts: [Host]
    var isReady: Bool { hosts.allSatisfy(\.obstacles.isEmpty) }

    /// What speaks against each of these hosts, or went wrong there last; those that say nothing are left
    /// out.
    func reasonsByHost(of names: [String]) -> [String: String] {
        let told = hosts.filter { names.contains($0.name) && !($0.obstacles + $0.remarks).isEmpty }
        return told.reduce(into: [:]) { $0[$1.name] = ($1.obstacles + $1.remarks).joined(separator: "; ") }
    }

    /// The same in one line; nil when they say nothing.
    func reasons(of names: [String]) -> String? {
        let told = reasonsByHost(of: names).sorted { $0.key < $1.key }.map(\.value)
        return told.isEmpty ? nil : told.joined(separator: "; ")
    }

    /// The hosts whose watchdog was refused after `former` was told, each with the reason and the next step.
    ///
    /// What was wrong before as well may be mended since: that is told only once it has lasted (`Arming`).
    static func refusals(in report: HostListReport, since former: HostListReport) -> [String] {
        report.hosts.compactMap { host in
            let known = former.hosts.first { $0.name == host.name }?.facts?.watchdogTrouble
            guard let trouble = host.facts?.watchdogTrouble, trouble != known else { return nil }
            return "\(host.name) could not be armed: \(trouble)"
        }
    }

    /// Looks through the list; `statefile` is where all hosts are to have it, nil for wherever they do.
    init(_ report: HostListReport, statefile: StatefileAddress? = nil) {
        hosts = report.hosts.map { Host($0, among: report.hosts, statefile: statefile) }
    }
}

extension EnableCheck.Host {
    /// How far clocks may be apart before it is worth a word; the pool itself never compares them.
    private static let clockSeconds: Int64 = 15

    /// `hosts` are all of the pool; one that is silent is not heard either, which is told once.
    init(_ host: HostSummary, among hosts: [HostSummary], statefile: StatefileAddress? = nil) {
        name = host.name
        (obstacles, remarks) = ([], [])
        guard let facts = host.facts else {
            obstacles = [Self.silence(host)]
            return
        }
        obstacles = facts.obstacles
        let speaking = Set(hosts.filter { $0.facts?.phase.isEmpty == false }.map(\.name))
        let unheard = facts.unheard.filter(speaking.contains)
        if !unheard.isEmpty {
            obstacles.append(
                "it hears nothing of \(unheard.joined(separator: ", ")) over any heartbeat network"
            )
        }
        if let statefile, !facts.phase.isEmpty, facts.statefile != "\(statefile)" {
            obstacles.append(
                "its configuration names the statefile \(facts.statefile), not \(statefile): change it there and"
                    + " restart holdfastd"
            )
        }
        if let trouble = facts.watchdogTrouble { remarks.append("its watchdog failed last time: \(trouble)") }
        if let ahead = host.clockAheadSeconds, abs(ahead) > Self.clockSeconds {
            remarks.append(
                "its clock is \(abs(ahead)) s \(ahead > 0 ? "ahead" : "behind"): times in logs will not fit"
            )
        }
        let versions = Set(hosts.compactMap { $0.facts?.version }.filter { !$0.isEmpty })
        if versions.count > 1, facts.version != versions.max() {
            remarks.append("it runs version \(facts.version), others \(versions.max() ?? "")")
        }
    }

    private static func silence(_ host: HostSummary) -> String {
        guard let age = host.reportAgeMilliseconds else {
            return
                "nothing was heard of its manager: start holdfastd and holdfast-manager there; if they run, their"
                + " journal says why they cannot write to the statefile"
        }
        return
            "its manager has written nothing for \(TimeText.span(Int(age))): is the host up, does it reach the"
            + " statefile, does holdfast-manager run there?"
    }
}
