import DaemonAPI
import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// Runs the manager's code for storage one step at a time, in the emulated machines of `scripts/recovery`.
///
///     names                           prints what this host reports about its first NFS mount
///     fence PATH PID                  prints how the process can be shut out of the disk
///     take-over SERVER MINOR CLIENT   drops a client that the server knows
///     notify SERVER NAME ADDRESS      sends the restart notice of NFSv3
///     reserve DEVICE ROW              starts a guest's use as the host in ROW; prints the unit and the key
///     shut-out DEVICE UNIT KEY SECONDS
@main
enum StorageProbeMain {
    static func main() {
        do { print(try run(Array(CommandLine.arguments.dropFirst()))) } catch {
            print("\(error)")
            exit(1)
        }
    }

    private static func run(_ words: [String]) throws -> String {
        switch (words.first, words.count) {
        case ("names", 1):
            guard let mount = OwnMounts.read()?.first else { throw FencingError("no NFS mount") }
            return [mount.client, mount.lockName, mount.ownAddress].compactMap { $0 }.joined(separator: "\n")
        case ("fence", 3):
            return try DiskFenceSurvey.fence(of: words[1], pid: Int32(words[2]) ?? 0, store(row: 0)).answer
        case ("take-over", 4):
            let server = NFSServer(words[1], port: 2049, minorVersion: UInt32(words[2]) ?? 0)
            try server.shutOut(words[3]) { nil }
        case ("notify", 4):
            try NFSServer(words[1], port: 2049, minorVersion: 0).notifyRestart(of: words[2], source: words[3])
            { nil }
        case ("reserve", 3):
            let store = try store(row: Int(words[2]) ?? 0)
            store.set([words[1]: .pending])
            try store.prepare(words[1], for: .start, wants: true)
            let unit = try BlockUnit(words[1]).scsi
            return "\(try unit.identifier()) \(try unit.holder() ?? 0)"
        case ("shut-out", 5):
            let deadline = BootClock().now() + .seconds(Double(words[4]) ?? 0)
            try store(row: 1).shutOut(words[1], unit: words[2], key: UInt64(words[3]) ?? 0, until: deadline) {
                true
            }
        default: throw FencingError("wrong arguments; see StorageProbe.swift")
        }
        return "done"
    }

    /// There is no daemon.
    ///
    /// The keeper is told of a pool in which row 0 is removed, and not yet certified dead.
    private static func store(row: Int) throws -> ReservationService {
        try ReservationService(deathTime: .seconds(1)) {
            var lives = IncarnationsReport()
            lives.hosts = (0..<2).map { IncarnationsReport.Host(name: "host\($0)", row: $0) }
            (lives.own, lives.isActive) = ("host\(row)", true)
            (lives.hosts[0].reason, lives.hosts[1].isMember) = (.silent, true)
            return lives
        }
    }
}
