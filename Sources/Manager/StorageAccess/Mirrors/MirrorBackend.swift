import DaemonAPI
import LinuxPlatform
import ManagerAPI

/// A mirror of the pool; `MirrorRule` says when it is opened, and nothing here opens it.
struct MirrorBackend: DiskBackend {
    private let path: String

    /// Nil unless this host's manager has set up the device at `path`.
    init?(path: String) {
        guard let minor = DRBD.minor(of: path), SmallFile.exists("\(DRBD.runDirectory)/\(minor)") else {
            return nil
        }
        self.path = path
    }

    func probe() -> DiskFault? { DRBD.status()?[path]?.device.isFrozen == true ? .failing : nil }

    /// Passes the gate: a write waits for the peer, or goes to a copy from which no other host starts.
    var passage: GatePassage { .passes }

    var isExclusive: Bool { true }

    var servers: [String] { [] }
}
