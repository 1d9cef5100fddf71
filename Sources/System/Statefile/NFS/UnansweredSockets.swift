import CLinux
import Synchronization

/// Keeps the sockets of openings that timed out, until the NFS service has answered on them.
///
/// A slow nfsd of Linux 6.12.117 came to refuse all new connections while clients gave up on it
/// (docs/how-to/storage.md). Nothing more is sent on these sockets, and no write is in flight on them.
enum UnansweredSockets {
    /// Beyond this count the oldest is closed, because each holds a port.
    private static let limit = 8
    private static let sockets = Mutex<[Int32]>([])

    /// Keeps a duplicate of `socket`.
    static func keep(_ socket: Int32) {
        let copy = hf_duplicate(socket)
        guard copy >= 0 else { return }
        sockets.withLock { sockets in
            sockets.append(copy)
            if sockets.count > limit { _ = hf_close(sockets.removeFirst()) }
        }
    }

    /// Closes the sockets that have an answer or have failed; does not wait.
    static func closeAnswered() {
        sockets.withLock { sockets in
            sockets.removeAll { socket in
                guard hf_poll(socket, true, false, 0) > 0 else { return false }
                _ = hf_close(socket)
                return true
            }
        }
    }
}
