package import DaemonAPI

// The commands of `<run-directory>/manager.sock`; same framing as the daemon's socket.

/// `host-row`: where a host stands in the pool's host table, which is how requests name it.
package struct HostRowCommand: AdminQuestion {
    package struct Reply: Codable, Sendable {
        package var name: String
        package var row: Int

        package init(name: String, row: Int) {
            self.name = name
            self.row = row
        }
    }

    package static let name = "host-row"
    /// Nil for the host that is asked.
    package var host: String?

    package init(host: String?) { self.host = host }
}

/// `vm-list`: every VM of the pool.
package struct VMListCommand: AdminQuestion {
    package typealias Reply = VMListReport
    package static let name = "vm-list"
    package init() {}
}

/// `vm-why`: why a VM is where it is, or why it does not run.
package struct VMWhyCommand: AdminQuestion {
    package typealias Reply = VMWhyReport
    package static let name = "vm-why"
    package var vm: String
    package init(vm: String) { self.vm = vm }
}

/// `host-why`: what a host runs, may be running, or ran when it was lost, and the outcome of that.
package struct HostWhyCommand: AdminQuestion {
    package typealias Reply = HostWhyReport
    package static let name = "host-why"
    /// The host, by its name in the host table.
    package var host: String
    package init(host: String) { self.host = host }
}

/// `history`: the newest lines of the restart history, oldest first.
package struct HistoryCommand: AdminQuestion {
    package typealias Reply = PoolHistoryReport
    package static let name = "history"
    /// Only lines about this VM.
    package var vm: String?
    /// Only lines with a higher number; 0 for all that are kept.
    package var since: UInt64?
    /// Only what has happened or lasted since then, in seconds since 1970.
    package var sinceWallSeconds: Int64?
    package init() {}
}

/// `manager-status`: the state of this host's manager.
package struct ManagerStatusCommand: AdminQuestion {
    package typealias Reply = ManagerStatusReport
    package static let name = "manager-status"
    package init() {}
}

extension AdminErrorCode {
    /// The master refused the request; the message says why.
    package static let refusedByMaster = AdminErrorCode(rawValue: "refused-by-master")
    /// No VM of that name.
    package static let unknownVM = AdminErrorCode(rawValue: "unknown-vm")
    /// No request of that name on this host.
    package static let unknownRequest = AdminErrorCode(rawValue: "unknown-request")
}
