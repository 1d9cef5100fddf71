import FoundationEssentials
import Glibc
import LinuxPlatform
import ManagerAPI

/// Finds the process behind a domain, and ensures that a fence stops it.
struct Emulator {
    /// Where libvirt keeps the emulators' pid files: `/run/libvirt/qemu`; nil for a driver without processes.
    let runDirectory: String?
    /// The cgroup v2 directory that a fence kills; nil for none.
    let guestCgroup: String?

    /// The process of the domain with this name; nil when there is none.
    func process(of name: String) -> ProcessIdentity? {
        guard let pid = pid(of: name), let state = ProcessIdentity.state(of: pid) else { return nil }
        return ProcessIdentity(pid: pid, startTicks: state.startTicks)
    }

    /// What the domain's pid file says.
    func pid(of name: String) -> Int32? {
        let line = runDirectory.flatMap { SmallFile.firstLine(of: "\($0)/\(name).pid") }
        return line.flatMap { Int32($0.filter { !$0.isWhitespace }) }.flatMap { $0 > 1 ? $0 : nil }
    }

    /// The running domains according to libvirt's files, which works even if libvirt does not answer.
    ///
    /// Each domain has `NAME.xml` and `NAME.pid`. A lone pid file belongs to libvirt or a helper.
    func domains() -> [String] {
        guard let runDirectory else { return [] }
        let files = (try? Directory.names(in: runDirectory)) ?? []
        return files.filter { $0.hasSuffix(".xml") && $0 != TestVM.name + ".xml" }.map {
            String($0.dropLast(4))
        }.sorted()
    }

    /// The UUID of a running domain according to libvirt's files.
    func uuid(of name: String) -> String? {
        guard let runDirectory, let bytes = try? SmallFile.read("\(runDirectory)/\(name).xml", limit: 1 << 20)
        else { return nil }
        return (try? XMLTree(parsing: String(decoding: bytes, as: UTF8.self)))?["domain"]?["uuid"]?.text
    }

    /// Puts the process below the guest cgroup unless libvirt has done so.
    ///
    /// With systemd, libvirt creates a scope in machine.slice for each domain, and `guest-cgroup` names that
    /// slice. Without systemd, the emulator is in libvirtd's cgroup, which a fence does not kill.
    func enclose(_ process: ProcessIdentity, name: String, uuid: String) throws(HypervisorError) {
        guard let guestCgroup, !holds(process.pid, guestCgroup) else { return }
        let own = guestCgroup + "/" + uuid
        do {
            try Directory.make(own)
            // The kernel moves a process with all its threads.
            try SmallFile.set(own + "/cgroup.procs", to: "\(process.pid)")
        } catch {
            throw .failed(
                name: name,
                reason:
                    "its emulator, process \(process.pid), is not below guest-cgroup \(guestCgroup) and cannot be "
                    + "moved there (\(error)), so a fence could not stop it; fix [fencing] guest-cgroup"
            )
        }
    }

    private func holds(_ pid: Int32, _ cgroup: String) -> Bool {
        let members = (try? SmallFile.read(cgroup + "/cgroup.procs", limit: 1 << 20)) ?? []
        if members.split(separator: 10).contains(where: { String(decoding: $0, as: UTF8.self) == "\(pid)" }) {
            return true
        }
        let inside = (try? Directory.names(in: cgroup)) ?? []
        return inside.map { cgroup + "/" + $0 }.contains { directory in
            SmallFile.exists(directory + "/cgroup.procs") && holds(pid, directory)
        }
    }

    /// The daemon that runs libvirt's QEMU driver; nil if there is none.
    var daemon: ProcessIdentity? {
        process(of: "driver").flatMap {
            ["libvirtd", "virtqemud"].contains(SmallFile.firstLine(of: "/proc/\($0.pid)/comm")) ? $0 : nil
        }
    }

    /// The emulators with this UUID on their command line, whether or not libvirt knows them.
    ///
    /// Any account can give a process such a command line, to keep the VM from restarting elsewhere. So
    /// only those count that run as root, as the emulators' account, or in the guest cgroup.
    func processes(uuid: String) -> [ProcessIdentity] {
        let pids = ((try? Directory.names(in: "/proc")) ?? []).compactMap { Int32($0) }
        let found = pids.compactMap { Emulator.process($0, uuid: uuid) }
        guard let guestCgroup, let account = LibvirtDirectories.emulatorUser else { return found }
        return found.filter {
            [0, account, nil].contains(ProcessIdentity.user(of: $0.pid)) || holds($0.pid, guestCgroup)
        }
    }

    /// Nil unless the process is an emulator with this UUID.
    static func process(_ pid: Int32, uuid: String) -> ProcessIdentity? {
        let words = ((try? SmallFile.read("/proc/\(pid)/cmdline")) ?? []).split(separator: 0)
            .map { String(decoding: $0, as: UTF8.self) }
        guard zip(words, words.dropFirst()).contains(where: { $0 == "-uuid" && $1 == uuid }),
            words.contains("-no-user-config"), let state = ProcessIdentity.state(of: pid)
        else { return nil }
        return ProcessIdentity(pid: pid, startTicks: state.startTicks)
    }

    /// Ends the process at once, whatever libvirt does.
    static func kill(_ process: ProcessIdentity?) {
        guard let process, process.isRunning else { return }
        _ = Glibc.kill(process.pid, SIGKILL)
    }
}
