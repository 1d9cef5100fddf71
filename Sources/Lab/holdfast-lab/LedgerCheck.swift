import AdminProtocol

/// Holds the restart ledger against what was seen on the disks: it has to explain where every machine runs.
enum LedgerCheck {
    /// The VMs of whose place the ledger's last word is another one, or none; each in a sentence.
    ///
    /// `running` is the host on which each machine writes.
    static func unexplained(_ running: [String: String], _ ledger: LedgerReport) -> [String] {
        running.sorted { $0.key < $1.key }.compactMap { vm, host in
            let line = ledger.entries.last {
                $0.vm == vm && ($0.kind == .running || $0.kind == .found)
            }
            let known = line?.host.flatMap { ledger.hosts.indices.contains($0) ? ledger.hosts[$0] : nil }
            guard known != host else { return nil }
            return
                "\(vm) runs on \(host), and the ledger does not say why: \(line?.text ?? "it has no line")"
        }
    }
}
