import FoundationEssentials
package import HypervisorAPI

extension DriverSettings {
    /// Makes the directory, and the cgroup, which is gone after each boot; `hint` says what to do where none
    /// can be.
    package func prepare(_ hint: String) throws(HypervisorError) {
        let files = FileManager.default
        if let group = guestCgroup {
            let parent = group.split(separator: "/").dropLast().map { "/" + $0 }.joined()
            // Only below a cgroup: elsewhere it would be a folder like any other.
            if files.fileExists(atPath: parent + "/cgroup.procs"), !files.fileExists(atPath: group) {
                try? files.createDirectory(atPath: group, withIntermediateDirectories: false)
            }
            guard files.fileExists(atPath: group + "/cgroup.procs") else {
                throw .unusable("guest-cgroup = \(group) is no cgroup v2 directory; \(hint)")
            }
        }
        do {
            try files.createDirectory(atPath: directory, withIntermediateDirectories: true)
        } catch {
            throw .unusable("the guest directory \(directory) cannot be created")
        }
    }

}
