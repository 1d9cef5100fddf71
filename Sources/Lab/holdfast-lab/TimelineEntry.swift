import DaemonAPI
import LabWorld
import ManagerAPI

/// One line of a timeline.
struct TimelineEntry {
    enum Kind: String {
        case fault, notice, decision, fence, certificate, master, restart, running, alive, back, lab, other

        /// The name, padded to twelve columns.
        var column: String { rawValue + String(repeating: " ", count: max(0, 12 - rawValue.count)) }
    }

    /// The lab's clock.
    var at: Int64
    var host: String
    var kind: Kind
    var text: String
    /// Entries with the same topic are printed once per scenario, because several hosts report one event.
    var topic: String
    /// The VM or host that it is about.
    var vm: String?
    /// The same in the operator's words; nil for a step that only the protocol knows.
    var plain: String?

    init(at: Int64, host: String, kind: Kind, text: String, topic: String? = nil, vm: String? = nil) {
        self.at = at
        self.host = host
        self.kind = kind
        self.text = text
        self.topic = topic ?? "\(kind.rawValue) \(host) \(text)"
        self.vm = vm
        plain = text
    }

    /// An entry for a daemon's event.
    init(_ event: EventReport, host: String) {
        let peer = event.fields["PEER"] ?? ""
        let reason = event.fields["REASON"] ?? ""
        let epoch = event.fields["EPOCH"] ?? ""
        let (kind, text, topic) = TimelineEntry.words(
            event,
            peer: peer,
            reason: reason,
            epoch: epoch,
            host: host
        )
        self.init(at: event.atNanoseconds, host: host, kind: kind, text: text, topic: topic, vm: peer)
        plain =
            switch event.name {
            case "proposing":
                peer.isEmpty || reason.isEmpty ? nil : "proposes to remove \(peer) from the pool"
            case "certified": "\(peer) is certainly off, so its VMs may restart"
            case "waiting-to-join": "waits until it may join again"
            case "phase-changed": event.sentence.contains("is member now") ? "has joined the pool" : nil
            case "net-ok-changed", "living-on-vouches", "living-on-all-lost", "living-on-majority":
                String(text.prefix { $0 != "[" && $0 != "(" })
            case "view-adopted", "mastership-changed", "hold-changed": nil
            default: text
            }
    }

    private static func words(
        _ event: EventReport,
        peer: String,
        reason: String,
        epoch: String,
        host: String
    ) -> (Kind, String, String?) {
        let isOff = event.sentence.contains("netOK false")
        return switch event.name {
        case "peer-unheard": (.notice, "gets no heartbeats from \(peer)", "unheard \(peer)")
        case "peer-slot-stale": (.notice, "sees no statefile updates from \(peer)", "stale \(peer)")
        case "peer-heard": (.back, "gets heartbeats from \(peer) again", "heard \(peer)")
        case "storage-lost": (.notice, "has lost access to the statefile", nil)
        case "storage-back": (.back, "can reach the statefile again", nil)
        case "net-ok-changed":
            (
                isOff ? .notice : .back,
                isOff ? "its network link is down" : "its network links are up again (netOK)", nil
            )
        case "proposing":
            (
                .decision, proposal(event, peer: peer, reason: reason, epoch: epoch),
                "proposing \(epoch) \(peer)"
            )
        case "view-adopted": (.decision, event.sentence, "view \(epoch)")
        // This event is printed from the console, which has it even if the daemon can no longer answer.
        case "self-fence": (.other, event.sentence, nil)
        case "certified": (.certificate, event.sentence, "certified \(peer) \(epoch)")
        case "mastership-changed": (.master, event.sentence.replacing("this host ", with: ""), nil)
        case "living-on-vouches": (.alive, "stays up without storage: its peers vouch for it [LEASE-M]", nil)
        case "living-on-all-lost":
            (.alive, "stays up: all hosts lost storage but still exchange heartbeats [LEASE-A]", nil)
        case "living-on-majority": (.alive, "stays up without storage: it is in a majority [LEASE-Q]", nil)
        case "hold-changed": (.decision, first(event.sentence), "hold \(first(event.sentence))")
        case "waiting-to-join": (.back, event.sentence, "waiting \(host) \(reason)")
        case "phase-changed": (.back, first(event.sentence).replacing("this host is", with: "is"), nil)
        default: (.other, event.sentence, nil)
        }
    }

    private static func proposal(_ event: EventReport, peer: String, reason: String, epoch: String) -> String
    {
        if peer.isEmpty { return "proposes view \(epoch)" }
        if reason.isEmpty { return "proposes view \(epoch), with \(peer)" }
        // The text after the first colon is the reason, with its figures.
        let why =
            event.sentence.split(separator: ": ", maxSplits: 1).dropFirst().first.map(String.init) ?? reason
        return "proposes view \(epoch) without \(peer): \(why)"
    }

    static func first(_ sentence: String) -> String {
        sentence.split(separator: ";").first.map(String.init) ?? sentence
    }

    /// An entry for a line of the restart ledger.
    init(_ entry: LedgerEntry, host: String, at: Int64) {
        let proof = entry.proofs.first.map { " [\($0.clause.rawValue)]" } ?? ""
        switch entry.kind {
        case .ordered:
            self.init(
                at: at,
                host: host,
                kind: .restart,
                text: "the master orders \(entry.vm) to start on this host\(proof)",
                vm: entry.vm
            )
            plain = "is told to start \(entry.vm)"
        case .running:
            self.init(
                at: at,
                host: host,
                kind: .other,
                text: "\(entry.vm) is reported running",
                vm: entry.vm
            )
        case .failed, .lapsed, .leftOff, .ended, .stopped, .found, .hostLost, .request, .moving, .moved,
            .moveFailed, .saved:
            self.init(
                at: at,
                host: host,
                kind: .other,
                text: "\(entry.vm) \(entry.kind.rawValue): \(entry.text)",
                vm: entry.vm
            )
        }
    }

    /// An entry for an injected fault or a hardware event.
    init(_ incident: LabIncident) {
        let kind: Kind =
            switch incident.kind {
            case "fault": .fault
            case "reset", "off": .fence
            case "boot": .back
            case "lab": .lab
            default: .other
            }
        self.init(at: incident.at, host: incident.host, kind: kind, text: incident.sentence)
    }
}
