import ManagerAPI

/// Compares the restart ledger with the writes on the disks.
///
/// The ledger must explain where every VM runs.
enum LedgerCheck {
    /// One sentence for each VM whose latest ledger entry is missing or names another host.
    ///
    /// `running` maps each VM to the host on which it writes.
    static func unexplained(_ running: [String: String], _ ledger: LedgerReport) -> [String] {
        running.sorted { $0.key < $1.key }.compactMap { vm, host in
            let line = ledger.entries.last {
                $0.vm == vm && ($0.kind == .running || $0.kind == .found)
            }
            let known = line?.host.flatMap { ledger.hosts.indices.contains($0) ? ledger.hosts[$0] : nil }
            guard known != host else { return nil }
            return
                "\(vm) runs on \(host), and the ledger does not say why: \(line?.text ?? "it has no entry")"
        }
    }
}
