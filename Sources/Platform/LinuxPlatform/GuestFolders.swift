import FoundationEssentials
package import HypervisorAPI

extension DriverSettings {
    /// Creates the directory and the cgroup, which does not survive a reboot.
    ///
    /// `hint` is the advice to give if the cgroup cannot be created.
    package func prepare(_ hint: String) throws(HypervisorError) {
        let files = FileManager.default
        if let group = guestCgroup {
            let parent = group.split(separator: "/").dropLast().map { "/" + $0 }.joined()
            // Create it only below a cgroup. Elsewhere it would be an ordinary directory.
            if files.fileExists(atPath: parent + "/cgroup.procs"), !files.fileExists(atPath: group) {
                try? files.createDirectory(atPath: group, withIntermediateDirectories: false)
            }
            guard files.fileExists(atPath: group + "/cgroup.procs") else {
                throw .unusable("guest-cgroup = \(group) is not a cgroup v2 directory; \(hint)")
            }
        }
        do {
            try files.createDirectory(atPath: directory, withIntermediateDirectories: true)
        } catch {
            throw .unusable("the guest directory \(directory) cannot be created")
        }
    }

}
