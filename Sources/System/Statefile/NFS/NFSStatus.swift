/// What an NFSv3 server answers: RFC 1813, section 2.6, `nfsstat3` (and `mountstat3` with the same numbers).
package struct NFSStatus: BitwiseCopyable, Hashable, Sendable, CustomStringConvertible {
    /// The number in the answer.
    package let code: UInt32

    package init(_ code: UInt32) { self.code = code }

    /// NFS3_OK.
    package static let ok = NFSStatus(0)
    /// NFS3ERR_PERM.
    package static let notOwner = NFSStatus(1)
    /// NFS3ERR_NOENT.
    package static let noSuchName = NFSStatus(2)
    /// NFS3ERR_IO.
    package static let inputOutput = NFSStatus(5)
    /// NFS3ERR_ACCES.
    package static let noPermission = NFSStatus(13)
    /// NFS3ERR_EXIST.
    package static let exists = NFSStatus(17)
    /// NFS3ERR_NOTDIR.
    package static let notADirectory = NFSStatus(20)
    /// NFS3ERR_ISDIR.
    package static let isADirectory = NFSStatus(21)
    /// NFS3ERR_FBIG.
    package static let tooLarge = NFSStatus(27)
    /// NFS3ERR_NOSPC.
    package static let noSpace = NFSStatus(28)
    /// NFS3ERR_ROFS.
    package static let readOnly = NFSStatus(30)
    /// NFS3ERR_DQUOT.
    package static let quota = NFSStatus(69)
    /// NFS3ERR_STALE.
    package static let stale = NFSStatus(70)
    /// NFS3ERR_BADHANDLE.
    package static let badHandle = NFSStatus(10_001)
    /// NFS3ERR_SERVERFAULT.
    package static let serverFault = NFSStatus(10_006)
    /// NFS3ERR_JUKEBOX.
    package static let tryLater = NFSStatus(10_008)

    /// The name in the RFC, with the number.
    package var description: String { name.map { "\($0), \(code)" } ?? "error \(code)" }

    private var name: String? {
        switch self {
        case .ok: "NFS3_OK"
        case .notOwner: "NFS3ERR_PERM"
        case .noSuchName: "NFS3ERR_NOENT"
        case .inputOutput: "NFS3ERR_IO"
        case .noPermission: "NFS3ERR_ACCES"
        case .exists: "NFS3ERR_EXIST"
        case .notADirectory: "NFS3ERR_NOTDIR"
        case .isADirectory: "NFS3ERR_ISDIR"
        case .tooLarge: "NFS3ERR_FBIG"
        case .noSpace: "NFS3ERR_NOSPC"
        case .readOnly: "NFS3ERR_ROFS"
        case .quota: "NFS3ERR_DQUOT"
        case .stale: "NFS3ERR_STALE"
        case .badHandle: "NFS3ERR_BADHANDLE"
        case .serverFault: "NFS3ERR_SERVERFAULT"
        case .tryLater: "NFS3ERR_JUKEBOX"
        default: nil
        }
    }

    /// What the operator can do about it.
    var nextStep: String {
        switch self {
        case .notOwner, .noPermission:
            "this host has no permission: give the directory to the uid and gid of the URL, or export it with "
                + "'no_root_squash'; an export that demands Kerberos also needs 'sec=sys'"
        case .readOnly: "the export is read-only for this host: export it 'rw'"
        case .noSpace: "the server's disk is full: free some space on it"
        case .quota: "the quota of the directory's owner is used up: raise it"
        case .stale, .badHandle:
            "the file was removed, replaced or no longer exported; it will be reopened; if that fails, check "
                + "the server's exports"
        case .noSuchName: "the statefile is not there: check the path"
        case .notADirectory, .isADirectory:
            "a file is where a directory should be, or the reverse: check the path"
        case .tryLater:
            "the server cannot do this yet, as for some 90 s after its start: try again in two minutes; if that "
                + "lasts, check its log"
        case .inputOutput, .serverFault: "the server's own disk fails: check its log"
        default: "check the server's log"
        }
    }

    /// Whether the cause is a wrong permission or location rather than a failing medium.
    var isRefusal: Bool {
        switch self {
        case .notOwner, .noPermission, .readOnly, .noSuchName, .notADirectory, .isADirectory: true
        default: false
        }
    }

    /// Whether a write with this status may have landed in part.
    ///
    /// The server detects the other errors before it writes anything.
    var mayBePartial: Bool {
        switch self {
        case .notOwner, .noPermission, .readOnly, .stale, .badHandle, .noSuchName, .exists, .notADirectory,
            .isADirectory, .tryLater:
            false
        default: true
        }
    }
}
