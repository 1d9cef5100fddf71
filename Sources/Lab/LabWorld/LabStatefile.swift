/// On what the pool of a lab keeps its statefile.
///
/// The guests' disks stay with the lab's disk services, so that the checker need not believe a server.
package enum LabStatefile: String, Codable, Sendable, CaseIterable {
    /// A file of the disk services, reached by each host over its own path.
    case file
    /// The same through a loop device on each host: a block device that the kernel attached.
    case block
    /// A logical unit of a real tgtd with two portals, behind real cables.
    case iscsi
    /// A folder of a real nfs-ganesha, behind real cables.
    case nfs

    /// Whether a real server serves it.
    package var hasServer: Bool {
        switch self {
        case .file, .block: false
        case .iscsi, .nfs: true
        }
    }
}

/// What can be wrong with the real server of a lab's statefile; several things at once.
package enum ServerFault: String, Codable, Sendable, CaseIterable {
    /// Every thread of the server stands still (SIGSTOP); its connections stay.
    case stopped
    /// The server was killed, and with it every connection.
    case killed
    /// The cable of the first portal is out; the second portal is well.
    case portal
    /// Another unit answers under the same number, as after a mistake of whoever runs the array.
    case wrongUnit = "wrong-unit"
    /// The server wants another CHAP secret than the one that the hosts have.
    case wrongSecret = "wrong-secret"
    /// The unit or the export is gone; the server answers that there is none.
    case removed
    /// Nothing more fits on the server's disk.
    case full

    /// What a person would say happened.
    package var sentence: String {
        switch self {
        case .stopped: "the statefile's server stands still"
        case .killed: "the statefile's server was killed"
        case .portal: "the cable of the server's first portal is out"
        case .wrongUnit: "another unit has taken the statefile's number"
        case .wrongSecret: "the server wants another CHAP secret"
        case .removed: "the server does not offer the statefile any more"
        case .full: "the server's disk is full"
        }
    }

    /// What a person would say when it is over.
    package var mendedSentence: String {
        switch self {
        case .stopped: "the statefile's server goes on"
        case .killed: "the statefile's server is started anew"
        case .portal: "the cable of the server's first portal is in again"
        case .wrongUnit: "the statefile has its number again"
        case .wrongSecret: "the server wants the hosts' CHAP secret again"
        case .removed: "the server offers the statefile again"
        case .full: "there is room on the server's disk again"
        }
    }

    /// Whether a server of this kind can have it.
    package func isPossible(on statefile: LabStatefile) -> Bool {
        switch (statefile, self) {
        case (.iscsi, _): true
        case (.nfs, .stopped), (.nfs, .killed), (.nfs, .removed), (.nfs, .full): true
        case (.nfs, .portal), (.nfs, .wrongUnit), (.nfs, .wrongSecret): false
        case (.file, _), (.block, _): false
        }
    }

    /// Those that the server is started anew with: what it offers, and to whom.
    static let ofOffer: Set<ServerFault> = [.wrongUnit, .wrongSecret, .removed]
}
