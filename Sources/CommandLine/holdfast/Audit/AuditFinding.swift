/// One thing that `pool check` has found.
struct AuditFinding: Codable, Equatable {
    enum Severity: String, Codable, CaseIterable {
        /// VMs are not protected, or could run twice.
        case critical
        /// One more fault does more harm than it should.
        case warning
        /// Worth knowing; it does not change the exit status.
        case note
    }

    /// A kind of finding; docs/AUDIT.md lists them all.
    struct Kind {
        let code: String
        let severity: Severity
        let consequence: String
        let remedy: String

        init(_ code: String, _ severity: Severity, _ consequence: String, remedy: String) {
            (self.code, self.severity, self.consequence, self.remedy) = (code, severity, consequence, remedy)
        }
    }

    let code: String
    let severity: Severity
    /// The hosts for which `text` is true; empty if it is about the pool or a VM.
    var hosts: [String]
    let vm: String?
    let text: String
    let consequence: String
    let remedy: String

    init(_ kind: Kind, hosts: [String] = [], vm: String? = nil, _ text: String) {
        (code, severity, consequence, remedy) = (kind.code, kind.severity, kind.consequence, kind.remedy)
        (self.hosts, self.vm, self.text) = (hosts, vm, text)
    }

    /// The text with its subject in front.
    var line: String {
        let subject = vm ?? hosts.joined(separator: ", ")
        return subject.isEmpty ? text : "\(subject): \(text)"
    }
}

extension [AuditFinding] {
    /// The worst first, with equal findings of several hosts joined into one.
    var arranged: [AuditFinding] {
        var joined: [AuditFinding] = []
        for finding in self {
            let same = joined.firstIndex {
                ($0.code, $0.vm, $0.text) == (finding.code, finding.vm, finding.text)
            }
            if let same { joined[same].hosts += finding.hosts } else { joined.append(finding) }
        }
        return AuditFinding.Severity.allCases.flatMap { severity in
            let findings = joined.filter { $0.severity == severity }
            var seen: Set<String> = []
            let codes = findings.map(\.code).filter { seen.insert($0).inserted }
            return codes.flatMap { code in findings.filter { $0.code == code } }
        }
    }
}
