import LinuxPlatform
import Mounts
import PoolModel

/// How long the kernel keeps a write while its storage is away, before it reports an error.
package struct WriteLimit: Equatable, Sendable {
    package var seconds: Int
    /// The setting that causes the limit, for a message.
    package var setting: String

    /// The outage that a write should outlast.
    package static let switchRebootSeconds = 180
}

extension BlockStack {
    /// The limit for the file or device at `path`; nil if none is found.
    ///
    /// The limit is read from the kernel, because iscsiadm does not show what multipathd has changed.
    /// `queueing` asks multipathd about a map.
    package func writeLimit(of path: String, queueing: (String) -> String? = BlockStack.queueing)
        -> WriteLimit?
    {
        guard let device = numbers(of: path) else { return nil }
        let mount = try? MountTable(proc: proc).mounts.last { $0.device == device }
        guard let mount, mount.type.hasPrefix("nfs") else {
            return writeLimit(below: device, queueing: queueing)
        }
        guard mount.options["soft"] != nil || mount.options["softerr"] != nil,
            let tenths = mount.options["timeo"].flatMap({ Int($0) }),
            let retries = mount.options["retrans"].flatMap({ Int($0) })
        else { return nil }
        return WriteLimit(seconds: tenths * (retries + 1) / 10, setting: "a soft mount")
    }

    package func writeLimit(below device: (major: UInt32, minor: UInt32), queueing: (String) -> String?)
        -> WriteLimit?
    {
        let sessions = layers(of: device).flatMap { disk in
            // A SCSI device is in HOST/SESSION/TARGET.
            let directory = disk + "/device/../../iscsi_session"
            return ((try? Directory.names(in: directory)) ?? []).compactMap {
                SmallFile.firstLine(of: "\(directory)/\($0)/recovery_tmo").flatMap { Int($0) }
            }
        }
        // A negative value waits for ever.
        guard let seconds = sessions.filter({ $0 >= 0 }).min() else { return nil }
        guard let map = layer(below: device).flatMap({ SmallFile.firstLine(of: $0 + "/dm/name") }) else {
            return WriteLimit(seconds: seconds, setting: "the iSCSI session's recovery_tmo")
        }
        let words = queueing(map)?.split(separator: " ") ?? []
        guard words.first != "on" else { return nil }
        // multipathd counts its checks, which are 5 s apart by default. A countdown is in seconds.
        let queued = (words.first.flatMap { Int($0) } ?? 0) * (words.last == "chk" ? 5 : 1)
        let setting =
            words.isEmpty ? "recovery_tmo, as multipathd does not answer" : "multipath's no_path_retry"
        return WriteLimit(seconds: seconds + queued, setting: setting)
    }

    /// What multipathd does with the writes of a map without paths: `on`, `off`, or a count such as `12 chk`.
    package static func queueing(_ map: String) -> String? {
        let words = ["show", "maps", "raw", "format", "%n %Q"]
        let run = try? ProgramRun("/sbin/multipathd", words, deadline: BootClock().now() + .seconds(3))
        return run?.output.split(separator: "\n").first { $0.hasPrefix(map + " ") }.map {
            String($0.dropFirst(map.count + 1))
        }
    }
}
