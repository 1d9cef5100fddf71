import LinuxPlatform

/// A whole SCSI logical unit that the kernel has attached.
///
/// Its commands use the same connection as the writes of this host's guests. Every call may block.
package struct BlockUnit {
    package let scsi: SCSIUnit
    private let path: String
    /// Its folder in sysfs.
    private let folder: String
    private let isMultipath: Bool

    /// Throws unless the device passes commands to a unit that is exactly this device.
    package init(_ path: String) throws(FencingError) {
        let status: FileStatus
        do throws(SystemError) { status = try FileStatus.of(path) } catch { throw FencingError("\(error)") }
        guard status.kind == .block else { throw FencingError("it is not a block device") }
        (self.path, folder) = (path, "/sys/dev/block/\(status.device.major):\(status.device.minor)")
        isMultipath = SmallFile.firstLine(of: folder + "/dm/uuid")?.hasPrefix("mpath-") == true
        // The kernel passes a command for a part of a unit on to the whole unit.
        if SmallFile.exists(folder + "/partition") {
            throw FencingError("it is a partition, and a reservation would cover the whole unit")
        }
        if SmallFile.exists(folder + "/dm"), !isMultipath {
            throw FencingError(
                "it is a logical volume or another mapping, and a reservation would cover the whole unit"
            )
        }
        do throws(SystemError) { scsi = SCSIUnit(try DevicePort(path)) } catch {
            throw FencingError("\(error)")
        }
        _ = try scsi.model()
    }

    /// Throws if this host must not keep a reservation on the unit; it changes nothing.
    package func checkFitness() throws(FencingError) {
        if isMultipath {
            throw FencingError("it is a multipath device, and Holdfast reserves a unit over one path only")
        }
        do throws(SystemError) { _ = try Descriptor.open(path, [.read, .exclusive]) } catch {
            throw FencingError(
                "this host uses it for a mount, a volume group or a multipath device (\(error.name))"
            )
        }
        for name in (try? Folder.names(in: folder)) ?? []
        where SmallFile.exists("\(folder)/\(name)/partition") {
            let start = try? Descriptor.open("/dev/" + name, [.read, .direct]).read(4096, at: 0, path: name)
            if SCSIUnit.isStatefile(start ?? []) {
                throw FencingError("its partition \(name) holds a statefile")
            }
        }
        try scsi.checkFitness()
    }
}

private final class DevicePort: SCSIPort {
    private let path: String
    private let device: Descriptor

    /// Opens it for reading, because udev scans a device again after each writer.
    init(_ path: String) throws(SystemError) {
        self.path = path
        device = try Descriptor.open(path, [.read, .nonblocking])
    }

    func send(_ command: [UInt8], data: [UInt8], replyLimit: Int) throws(FencingError) -> SCSIAnswer {
        let answer: (status: Int, bytes: [UInt8])
        do throws(SystemError) {
            answer = try device.scsiCommand(command, data: data, replyLimit: replyLimit, path: path)
        } catch {
            let isOther = ["ENOTTY", "EINVAL"].contains(error.name)
            throw FencingError(isOther ? "it is not a SCSI logical unit" : "\(error)")
        }
        switch answer.status {
        case 0: return .good(answer.bytes)
        case 2: return SCSIAnswer(sense: answer.bytes)
        case 0x18: return .conflict
        default: throw FencingError("it answers with the SCSI status \(String(answer.status, radix: 16))h")
        }
    }
}
