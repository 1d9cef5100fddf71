import LinuxPlatform
import ManagerAPI
import StorageAccess

/// What `storage check-fencing` has found out about a target.
struct FencingCheck: Codable {
    let target: String
    private(set) var canFence = false
    /// What was seen and tried, in order.
    private var findings: [String] = []
    /// Why it cannot be used.
    private var obstacle: String?

    init(target: String) { self.target = target }

    var text: String {
        let verdict =
            obstacle.map {
                "cannot shut a failed host out: \($0).\nA VM with a disk there waits for the certificate."
            }
        return (findings.map { "  " + $0 } + ["\(target) \(verdict ?? "can shut a failed host out.")"])
            .joined(separator: "\n")
    }

    /// Tries the NFS mount below a file or folder.
    mutating func tryPath() throws(CommandFailure) {
        let status: FileStatus
        do throws(SystemError) { status = try FileStatus.of(target) } catch {
            throw CommandFailure(error.name == "EACCES" ? .forbidden : .missing, "\(error)")
        }
        do throws(FencingError) {
            guard status.kind != .block else {
                throw FencingError("it is a block device, and only files on NFS allow an early start")
            }
            try tryMount(status.filesystem)
            canFence = true
        } catch { obstacle = error.description }
    }

    private mutating func tryMount(_ device: (major: UInt32, minor: UInt32)) throws(FencingError) {
        guard let rule = OwnMounts.rule() else { throw FencingError("this host's name cannot be read") }
        let (mount, client): (NFSMount, String)
        do throws(EarlyStartObstacle) { (mount, client) = try rule.mount(below: "it", device: device) } catch
        {
            throw FencingError(error.description)
        }
        let seconds = OwnMounts.read()?.first { $0.folder == mount.folder }?.leaseSeconds
        let lease = seconds.map { ", whose lease is \($0) s" } ?? ""
        findings.append("\(mount.folder) is an NFSv\(mount.version) mount of \(mount.server)\(lease)")
        let server = NFSServer(mount.server, port: mount.port, minorVersion: mount.version == "4.2" ? 2 : 1)
        guard try server.knows(client) else {
            throw FencingError("the server has no client '\(client)'; if this host was renamed, reboot it")
        }
        findings.append("the server knows this host as '\(client)'")
        try server.tryTakeOver()
        findings.append("the server dropped a trial client when its name was taken over")
    }
}
