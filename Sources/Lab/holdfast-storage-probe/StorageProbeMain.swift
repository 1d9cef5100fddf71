import Glibc
import ManagerAPI
import StorageAccess

/// Runs the manager's code for NFS one step at a time, in the machines of test_nfs_kernels.py.
///
///     names                           prints what this host reports about its first NFS mount
///     fence PATH PID                  prints how the process can be shut out of the disk
///     take-over SERVER MINOR CLIENT   drops a client that the server knows
///     notify SERVER NAME ADDRESS      sends the restart notice of NFSv3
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
            return try DiskFenceSurvey.fence(of: words[1], pid: Int32(words[2]) ?? 0).answer
        case ("take-over", 4):
            let server = NFSServer(words[1], port: 2049, minorVersion: UInt32(words[2]) ?? 0)
            try server.shutOut(words[3]) { nil }
        case ("notify", 4):
            try NFSServer(words[1], port: 2049, minorVersion: 0).notifyRestart(of: words[2], source: words[3])
            { nil }
        default: throw FencingError("wrong arguments; see StorageProbeMain.swift")
        }
        return "done"
    }
}
