import LinuxPlatform
package import ManagerAPI

extension DriverSettings {
    /// Creates the directory and the cgroup, which does not survive a reboot.
    package func prepare() throws(HypervisorError) {
        if let group = guestCgroup {
            let parent = group.split(separator: "/").dropLast().map { "/" + $0 }.joined()
            // Create the group only below a cgroup. Elsewhere it would be an ordinary directory.
            if SmallFile.exists(parent + "/cgroup.procs"), !SmallFile.exists(group) {
                try? Directory.make(group)
            }
            guard SmallFile.exists(group + "/cgroup.procs") else {
                throw .unusable(
                    "guest-cgroup = \(group) is not a cgroup v2 directory; with systemd it is"
                        + " /sys/fs/cgroup/machine.slice, which is there when a first domain has run:"
                        + " 'systemctl start machine.slice' makes it"
                )
            }
        }
        do {
            try Directory.make(directory)
        } catch {
            throw .unusable("the guest directory \(directory) cannot be created")
        }
    }

}
