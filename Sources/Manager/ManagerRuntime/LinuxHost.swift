package import DaemonAPI
import LinuxPlatform
package import Logging
package import ManagerAPI
package import ManagerCore
package import PoolModel
import Statefile
import StorageAccess

/// The manager's clocks and probes on Linux.
package struct LinuxHost: HostPort {
    private let clock = BootClock()
    private let storages = StorageProbe()
    private let readiness = ReadinessProbe()
    private let watchdog = ServiceWatchdog()

    package init() {}

    package func now() -> MonotonicInstant { clock.now() }
    package var wallSeconds: Int64 { WallClock.secondsSince1970 }

    package func missingStorages(of wanted: Set<String>, inUse: Set<String>) -> MissingStorages {
        storages.missing(of: wanted, inUse: inUse, now: now())
    }

    package func servers(statefile: String) -> StorageServers {
        let hosts =
            switch try? StatefileAddress(statefile) {
            case .iscsi(let address): address.portals.map(\.host)
            case .nfs(let address): [SocketAddress(address.server, defaultPort: 1)?.host ?? address.server]
            case .path, .rados, nil: [String]()
            }
        return storages.servers(statefile: statefile.hasPrefix("/") ? [statefile] : hosts)
    }
    package func gatePassages(of wanted: Set<String>) -> [String: GatePassage] {
        storages.passages(of: wanted)
    }

    package func isReady(_ check: ReadinessCheck, vm: String, orderID: StartOrderID) -> Bool {
        readiness.hasPassed(check, vm: vm, orderID: orderID)
    }
    package func showLife() { watchdog.feed(now: now()) }

    package func shutDown(reboots: Bool) -> String? {
        // Check PID 1: in a namespace without its own systemd, systemctl could reach the outer machine.
        guard SmallFile.firstLine(of: "/proc/1/comm") == "systemd" else {
            return "systemd does not run it; do that yourself"
        }
        let child = try? ChildProcess.start(
            "/bin/systemctl",
            [
                "--no-block", "start", reboots ? "reboot.target" : "poweroff.target",
                "--job-mode=replace-irreversibly",
            ],
            environment: []
        )
        return child?.ending(deadline: now() + .seconds(2)) == .exited(status: 0)
            ? nil : "systemctl has failed; see 'journalctl -b'"
    }
}

extension LoopLog {
    package init(_ logger: Logger) {
        self.init { level, text, fields in
            let metadata = fields.mapValues(Logger.MetadataValue.string)
            switch level {
            case .info: logger.info("\(text)", metadata: metadata)
            case .notice: logger.notice("\(text)", metadata: metadata)
            case .warning: logger.warning("\(text)", metadata: metadata)
            case .error: logger.error("\(text)", metadata: metadata)
            }
        }
    }
}
