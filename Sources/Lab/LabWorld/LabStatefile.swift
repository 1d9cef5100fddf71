/// Where a lab's pool keeps its statefile.
package enum LabStatefile: String, Codable, Sendable, CaseIterable {
    /// A file of the disk services, reached by each host over its own path.
    case file
    /// The shared file, reached through a loop device on each host.
    case block
    /// A logical unit of a real tgtd with two portals, behind real cables.
    case iscsi
    /// A directory of a real nfs-ganesha, behind real cables.
    case nfs
    /// In RADOS, on the lab's Ceph cluster.
    case ceph

    /// Whether a `StorageServer` serves it.
    package var hasServer: Bool {
        switch self {
        case .file, .block, .ceph: false
        case .iscsi, .nfs: true
        }
    }
}

/// A fault of the statefile's server.
///
/// Several can be active at once.
package enum ServerFault: String, Codable, Sendable, CaseIterable {
    /// The server is paused (SIGSTOP).
    ///
    /// The server's connections stay open.
    case stopped
    /// The server was killed, and with it every connection.
    case killed
    /// The first portal is unplugged.
    ///
    /// The second one works.
    case portal
    /// A different LUN answers under the same number, as after a storage administrator's mistake.
    case wrongUnit = "wrong-unit"
    /// The server expects a CHAP secret that the hosts do not have.
    case wrongSecret = "wrong-secret"
    /// The unit or the export is gone; the server answers that there is none.
    case removed
    /// The server's disk is full.
    case full

    /// The message for the start of the fault.
    package var message: String {
        switch self {
        case .stopped: "the statefile's server is paused"
        case .killed: "the statefile's server was killed"
        case .portal: "the server's first portal is unplugged"
        case .wrongUnit: "a different LUN has replaced the statefile's LUN"
        case .wrongSecret: "the server expects a different CHAP secret"
        case .removed: "the server no longer exports the statefile"
        case .full: "the server's disk is full"
        }
    }

    /// The message for the repair.
    package var repairedMessage: String {
        switch self {
        case .stopped: "the statefile's server resumes"
        case .killed: "the statefile's server is restarted"
        case .portal: "the server's first portal is plugged in again"
        case .wrongUnit: "the statefile's LUN is back"
        case .wrongSecret: "the server accepts the hosts' CHAP secret again"
        case .removed: "the server exports the statefile again"
        case .full: "there is room on the server's disk again"
        }
    }

    /// Whether this kind of server supports the fault.
    package func isPossible(on statefile: LabStatefile) -> Bool {
        switch (statefile, self) {
        case (.iscsi, _): true
        case (.nfs, .stopped), (.nfs, .killed), (.nfs, .removed), (.nfs, .full): true
        case (.nfs, .portal), (.nfs, .wrongUnit), (.nfs, .wrongSecret): false
        case (.file, _), (.block, _), (.ceph, _): false
        }
    }

    /// The faults that change exports or credentials, and so need a server restart.
    static let ofOffer: Set<ServerFault> = [.wrongUnit, .wrongSecret, .removed]
}
