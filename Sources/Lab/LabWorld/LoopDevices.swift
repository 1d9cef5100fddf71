import LabPlatform

/// Loop devices: a host's path to the shared disk as a block device that the kernel attached.
enum LoopDevices {
    /// Attaches a device to a file, and makes a link to it.
    static func attach(_ file: String, as link: String) throws(LabError) {
        let losetup = try Topology.tool("losetup", package: "mount")
        // Another lab may take the free device first, so retry.
        for attempt in 1... {
            do throws(LabError) {
                let device = try Processes.run(losetup, ["--find", "--show", file])
                FileTree.remove(link)
                try Processes.run("/bin/ln", ["-s", String(device.prefix { $0 != "\n" }), link])
                return
            } catch {
                guard attempt < 5 else { throw error }
                LabPoller.wait(for: 100)
            }
        }
    }

    /// Detaches every device whose file is below a directory.
    static func detach(below directory: String) {
        guard let losetup = try? Topology.tool("losetup", package: "mount"),
            let list = try? Processes.run(losetup, ["--list", "--noheadings", "--output", "NAME,BACK-FILE"])
        else { return }
        for line in list.split(separator: "\n") {
            let words = line.split(separator: " ", maxSplits: 1)
            guard words.count == 2, words[1].drop(while: { $0 == " " }).hasPrefix(directory + "/") else {
                continue
            }
            _ = try? Processes.run(losetup, ["--detach", String(words[0])])
        }
    }
}
