import DaemonAPI
import Glibc
import HypervisorContract
import Hypervisors
import ManagerAPI
import StorageAccess

/// Runs the manager's code for storage one step at a time, in emulated machines of the integration suite.
///
///     names                           prints what this host reports about its first NFS mount
///     take-over SERVER MINOR CLIENT   has the server drop a client
///     notify SERVER NAME ADDRESS      sends the restart notice of NFSv3
///     refresh PATH FORMAT             makes the logical volumes of a disk current, and prints its chain
///     overlays PATH                   prints the path and the key of each overlay of a disk
///     passage PLACE                   prints whether writes to it pass the gate
///     contract PLACE KIND GONE        runs `DiskContract`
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
        case ("take-over", 4):
            let server = NFSServer(words[1], port: 2049, minorVersion: UInt32(words[2]) ?? 0)
            try server.takeOver(words[3]) { nil }
        case ("notify", 4):
            try NFSServer(words[1], port: 2049, minorVersion: 0).notifyRestart(of: words[2], source: words[3])
            { nil }
        case ("refresh", 3):
            return try DiskChain.activate(words[1], isQCOW2: words[2] == "qcow2").joined(separator: " ")
        case ("overlays", 2):
            guard !DiskImages.isMissing(words[1]) else { throw FencingError("the disk is missing") }
            return DiskImages.overlays(of: words[1]).compactMap { DiskFile($0.path, use: .read) }
                .map { "\($0.path) \($0.key)" }.joined(separator: "\n")
        case ("passage", 2): return "\(DiskPlace(words[1])?.passage ?? .unknown)"
        case ("contract", 4):
            let broken = try DiskContract.violations(of: words[1], kind: words[2], gone: words[3])
            guard broken.isEmpty else { throw FencingError(broken.joined(separator: "; ")) }
        default: throw FencingError("wrong arguments; see StorageProbeMain.swift")
        }
        return "done"
    }
}
