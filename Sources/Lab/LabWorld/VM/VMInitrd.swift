import LabPlatform

/// The initrd of the emulated hosts: busybox, modules and Holdfast.
struct VMInitrd {
    let plan: VMPlan
    let kernel: VMKernel

    /// The modules to load.
    ///
    /// Those built into the kernel are skipped.
    private var modules: [String] {
        [
            "virtio_pci", "virtio_net", "virtio_blk", "virtio_console", "crc32c_generic", "ext4",
            plan.watchdogModule,
        ]
    }

    private static let programs = ["holdfastd", "holdfast-manager", "holdfast", "holdfast-lab-guest"]

    /// Tools for what busybox cannot do: set real-time priority, forbid reboot(2) and print nanoseconds.
    private static let tools = ["chrt", "setpriv", "date"]

    /// Writes the archive and returns its size in bytes.
    func write(to path: String) throws(LabError) -> Int64 {
        var archive = try CpioArchive(path: path)
        try archive.addConsole()
        for folder in ["proc", "sys", "run", "tmp", "state", "lab/bin"] { try archive.add(folder: folder) }
        try archive.add(text: VMInit.text, as: "init", isProgram: true)
        try addBusybox(to: &archive)
        try addModules(to: &archive)
        try addPrograms(to: &archive)
        let paths = LabPaths(root: plan.lab.directory)
        if FileTree.exists(paths.chapSecrets) { try archive.add(copyOf: paths.chapSecrets, as: "lab/chap") }
        return try archive.finish()
    }

    private func addBusybox(to archive: inout CpioArchive) throws(LabError) {
        try archive.add(copyOf: "/bin/busybox", as: "bin/busybox")
        let applets = try Processes.run("/bin/busybox", ["--list"])
        for applet in applets.split(separator: "\n") where applet != "busybox" {
            try archive.add(linkTo: "busybox", as: "bin/\(applet)")
        }
    }

    private func addModules(to archive: inout CpioArchive) throws(LabError) {
        let files = try kernel.modules(modules)
        for file in files {
            try archive.add(copyOf: kernel.moduleFolder + "/" + file, as: "lab/modules/" + file)
        }
        // The watchdog module comes last.
        var lines = files.map {
            "/lab/modules/\($0)"
        }
        lines[lines.count - 1] += plan.watchdogParameters
        try archive.add(text: lines.map { $0 + "\n" }.joined(), as: "lab/modules.list")
    }

    /// Adds the stripped Holdfast programs and their libraries.
    private func addPrograms(to archive: inout CpioArchive) throws(LabError) {
        var libraries: Set<String> = []
        for program in VMInitrd.programs {
            let stripped = plan.lab.directory + "/" + program
            try Processes.run("/usr/bin/strip", ["-o", stripped, plan.lab.binaries + "/" + program])
            try archive.add(copyOf: stripped, as: "lab/bin/" + program)
            FileTree.remove(stripped)
            libraries.formUnion(try VMInitrd.libraries(of: plan.lab.binaries + "/" + program))
        }
        for tool in VMInitrd.tools {
            try archive.add(copyOf: "/usr/bin/" + tool, as: "lab/bin/" + tool)
            libraries.formUnion(try VMInitrd.libraries(of: "/usr/bin/" + tool))
        }
        if FileTree.exists(VMPlan.systemdShutdown) {
            try archive.add(copyOf: VMPlan.systemdShutdown, as: "lab/bin/systemd-shutdown")
            libraries.formUnion(try VMInitrd.libraries(of: VMPlan.systemdShutdown))
        }
        for library in libraries.sorted() {
            try archive.add(copyOf: library, as: String(library.dropFirst()))
        }
    }

    private static func libraries(of program: String) throws(LabError) -> Set<String> {
        let listing = try Processes.run("/usr/bin/ldd", [program])
        return Set(
            listing.split(whereSeparator: { " \n\t".contains($0) }).filter { $0.hasPrefix("/") }.map(
                String.init
            )
        )
    }
}
