package import LabPlatform

/// Isolates the first process of a host and waits for it to exit.
///
/// The launcher runs in the host's cgroup but outside its PID namespace.
package enum HostLaunch {
    /// Launches the host of this directory; the exit status of this process shows how the host ended.
    package static func run(directory: String) throws(LabError) -> Int32 {
        guard let text = FileTree.text(directory + "/boot.json") else {
            throw LabError("there is no \(directory)/boot.json: the supervisor writes it before each boot")
        }
        let boot = try LabJSON.decode(HostBoot.self, from: text)
        try Namespaces.enterNetwork(boot.networkNamespace)
        try Namespaces.separateMountsAndPids()
        try Namespaces.renewSys(stage: directory + "/sys")
        if let other = boot.standsFor { try Namespaces.bind(directory, over: other) }
        for (place, source) in boot.mounts ?? [:] {
            try FileTree.makeDirectory(place)
            try Namespaces.bind(source, over: place)
        }
        guard let program = FileTree.link("/proc/self/exe") else {
            throw LabError("cannot read /proc/self/exe")
        }
        let start = ProgramStart(program, ["init", directory])
        let log = try LabDescriptor(path: directory + "/log/init.log", flags: OpenFlags.appendToLog)
        let pid = try Processes.start(start, output: log, errors: log)
        switch Processes.waitForEnd(of: pid) {
        case .exited(let status): return status
        case .signalled(let signal): return 128 + signal
        }
    }
}
