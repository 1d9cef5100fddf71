import LinuxPlatform
package import ManagerAPI

extension DriverSettings {
    /// Creates the directory and the cgroup, which does not survive a reboot.
    ///
    /// `hint` is the advice to give if the cgroup cannot be created.
    package func prepare(_ hint: String) throws(HypervisorError) {
        if let group = guestCgroup {
            let parent = group.split(separator: "/").dropLast().map { "/" + $0 }.joined()
            // Create it only below a cgroup. Elsewhere it would be an ordinary directory.
            if SmallFile.exists(parent + "/cgroup.procs"), !SmallFile.exists(group) {
                try? Folder.make(group)
            }
            guard SmallFile.exists(group + "/cgroup.procs") else {
                throw .unusable("guest-cgroup = \(group) is not a cgroup v2 directory; \(hint)")
            }
        }
        do {
            try Folder.make(directory)
        } catch {
            throw .unusable("the guest directory \(directory) cannot be created")
        }
    }

}
