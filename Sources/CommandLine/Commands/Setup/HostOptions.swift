import ArgumentParser
import Config
import LinuxPlatform
import PoolModel
import Statefile
import StatefileLayout

/// What `pool create` and `pool join` need to know of this host; they find out whatever is left out.
struct HostOptions: ParsableArguments {
    @Option(help: "This host's name in the pool. (default: its short host name)")
    var name: String?

    @Option(help: ArgumentHelp("The watchdog. (default: the first that can be used)", valueName: "device"))
    var watchdog: String?

    @Flag(help: "Allow the kernel's software watchdog, which cannot reset a hung kernel.")
    var allowSoftdog = false

    @Option(help: ArgumentHelp("A further setting of holdfast.toml(5); repeat it.", valueName: "key=value"))
    var set: [Assignment] = []

    @Option(help: ArgumentHelp("The configuration file to write.", valueName: "file"), completion: .file())
    var config = DaemonSettings.defaultFile

    @Flag(help: "Replace this host's configuration. The old file is kept as FILE.old.")
    var force = false

    @OptionGroup var transport: TransportAccess

    /// The directory of the configuration file.
    var directory: String {
        config.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
    }

    func validate() throws {
        guard config.hasPrefix("/") else {
            throw ValidationError("--config \(config) is not an absolute path")
        }
    }

    /// The settings that belong to this host alone, as this command would write them.
    func tree(statefile: String) throws(CommandFailure) -> ConfigTree {
        let source = try transport.source(at: statefile)
        let name =
            name ?? String((SmallFile.firstLine(of: "/proc/sys/kernel/hostname") ?? "").prefix { $0 != "." })
        do throws(HostTableError) { try StatefileHeader.check([name]) } catch {
            throw CommandFailure(.usage, "\(error), with --name")
        }
        let hasSlices = SmallFile.exists("/sys/fs/cgroup/cgroup.controllers")
        let texts = [
            "host.name": name, "pool.host-key-file": directory + "/host.key", "manager.migration-uri": "ssh",
            source.address.path == nil ? "statefile.url" : "statefile.path": "\(source)",
            "statefile.chap-file": source.chapFile, "statefile.initiator-name": source.initiatorName,
            "fencing.watchdog": watchdog, "fencing.guest-cgroup": hasSlices ? HostOptions.guestSlice : nil,
        ]
        var tree = ConfigTree()
        for case (let key, let text?) in texts { tree.set(key, toText: text) }
        if allowSoftdog { tree.set("fencing.allow-softdog", to: "true") }
        for one in set where !ConfigTree.belongsToPool(one.key) { tree.set(one.key, to: one.value) }
        return tree
    }

    /// Where systemd keeps libvirt's guests.
    static let guestSlice = "/sys/fs/cgroup/machine.slice"
}
