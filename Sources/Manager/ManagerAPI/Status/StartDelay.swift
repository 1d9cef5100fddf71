/// Why a host has not carried out its start order yet; each message is a sentence.
///
/// A value named `error` is text from the daemon or the driver.
package enum StartDelay: Codable, Explained {
    case notMember(phase: String), parallelStarts(limit: Int), cleaningUp(error: String)
    case notPermitted(error: String), preparing(error: String)
    /// An NFS server keeps a dead host's lock, and should release it by `until`, in seconds since 1970.
    case diskLocked(owner: String, until: Int64, isOverdue: Bool)

    package var entry: (code: String, message: String) {
        switch self {
        case .notMember(let phase): ("not-member", "this host is \(phase)")
        case .parallelStarts(let limit):
            ("parallel-starts", "\(limit) starts are under way there, which is the limit (parallel-starts)")
        case .cleaningUp(let error): ("cleaning-up", "its previous run is still being cleaned up (\(error))")
        case .notPermitted(let error): ("not-permitted", error)
        case .preparing(let error): ("preparing", error)
        case .diskLocked(let owner, let until, let isOverdue):
            (
                "disk-locked",
                "its disk is still locked for \(owner), which is fenced; "
                    + (isOverdue
                        ? "the server has not let go by \(Self.clock(until)), and NFSv3 may keep the lock until"
                            + " \(owner) boots"
                        : "an NFSv4 server lets go by \(Self.clock(until))") + "; trying every 2 s"
            )
        }
    }

    private static func clock(_ seconds: Int64) -> String {
        [seconds / 3600 % 24, seconds / 60 % 60, seconds % 60].map { ($0 < 10 ? "0" : "") + "\($0)" }
            .joined(separator: ":") + " UTC"
    }
}
