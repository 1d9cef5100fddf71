import LinuxPlatform
import ManagerAPI
import Statefile
import StorageAccess

/// What `storage check-fencing` has found out about a target.
struct FencingCheck: Encodable {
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

    /// Tries a block device, or the NFS mount below a file or folder.
    mutating func tryPath() throws(CommandFailure) {
        let status: FileStatus
        do throws(SystemError) { status = try FileStatus.of(target) } catch {
            throw CommandFailure(error.name == "EACCES" ? .forbidden : .missing, "\(error)")
        }
        conclude { check throws(FencingError) in
            guard status.kind == .block else { return try check.tryMount(status.filesystem) }
            let unit = try BlockUnit(check.target)
            try check.describe(unit.scsi)
            try unit.checkFitness()
            check.findings.append(try unit.scsi.tryCommands())
        }
    }

    /// Tries a unit over sessions of this process.
    mutating func tryURL(_ source: StatefileSource, rivalName: String?) throws(CommandFailure) {
        guard case .iscsi(let address) = source.address else {
            throw CommandFailure(
                .usage,
                "the check needs the kernel's mount of an NFS export; name its mount point"
            )
        }
        func connect(as name: String?) throws(CommandFailure) -> SCSIUnit {
            var source = source
            source.initiatorName = name
            let login: ISCSILogin
            do throws(StatefileError) { login = try source.login(for: .tool, user: address.user) } catch {
                throw CommandFailure(.badData, "\(error); name the file with --chap-file")
            }
            do throws(ISCSISession.Failure) {
                return SCSIUnit(SessionPort(try ISCSISession(address, login)))
            } catch {
                throw CommandFailure(
                    .timedOut,
                    "\(address): \(error.text); check the URL and the target's access list"
                )
            }
        }
        let (unit, rival) = (
            try connect(as: source.initiatorName), rivalName == nil ? nil : try connect(as: rivalName)
        )
        conclude { check throws(FencingError) in
            try check.describe(unit)
            try unit.checkFitness()
            check.findings.append(try unit.tryCommands())
            if let rival { check.findings.append(try unit.tryShutOut(by: rival)) }
            check.findings.append(
                "a VM must use it as a block device of the host, and not through QEMU's own iSCSI"
            )
        }
    }

    private mutating func conclude(_ trial: (inout FencingCheck) throws(FencingError) -> Void) {
        do throws(FencingError) {
            try trial(&self)
            canFence = true
        } catch { obstacle = error.description }
    }

    private mutating func describe(_ unit: SCSIUnit) throws(FencingError) {
        findings.append("it is the SCSI unit \(try unit.identifier()), \(try unit.model())")
        findings.append(
            try unit.holder().map { "it is reserved by \(ReservationKey.text($0))" } ?? "it is not reserved"
        )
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

private final class SessionPort: SCSIPort {
    private let session: ISCSISession

    init(_ session: ISCSISession) { self.session = session }

    func send(_ command: [UInt8], data: [UInt8], replyLimit: Int) throws(FencingError) -> SCSIAnswer {
        do throws(ISCSISession.Failure) {
            switch try session.ask(command, data: data, replyLimit: replyLimit) {
            case .good(let reply): return .good(reply)
            case .conflict: return .conflict
            case .check(let key, let code): return .check(key: key, code: code)
            }
        } catch { throw FencingError(error.text) }
    }
}
