import LabPlatform

/// The files that a lab starts from.
enum LabDirectory {
    /// Makes the directory of a plan with its disks.
    static func make(_ plan: LabPlan) throws(LabError) {
        let paths = LabPaths(root: plan.directory)
        for directory in [paths.root, paths.guestDisks, paths.writeLogs, paths.host(LabDisk.array).shared] {
            try FileTree.makeDirectory(directory)
        }
        try FileTree.write(LabJSON.pretty(plan) + "\n", to: paths.plan)
        try FileTree.write("", to: paths.incidents)
        try makeDisk(paths.statefileBacking, bytes: statefileBytes)
        for guest in plan.guests {
            try makeDisk("\(paths.guestDisks)/\(guest.name).disk", bytes: GuestRecord.diskBytes)
        }
        if plan.statefile == .iscsi {
            let secret = (0..<24).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
            try FileTree.write(
                "user \(StatefilePlace.user)\nsecret \(secret)\n",
                to: paths.chapSecrets,
                mode: 0o600
            )
        }
        for index in 1...plan.hostCount {
            let host = paths.host("lab\(index)")
            for directory in [host.devices, host.shared, host.state, host.run, host.logs] {
                try FileTree.makeDirectory(directory)
            }
            try FileTree.write("lab\(index)\n", to: host.root + "/name")
            try SkewedClock.drift(host.clock, partsPerMillion: 0)
            try FileTree.write(plan.sample(host: index), to: host.configuration + ".sample")
        }
    }

    /// Room for the layout of eight hosts with their pool records.
    private static let statefileBytes: Int64 = 64 << 20

    static func makeDisk(_ path: String, bytes: Int64) throws(LabError) {
        let file = try LabDescriptor(path: path, flags: OpenFlags.createNew)
        let outcome = file.resize(to: bytes)
        guard outcome == 0 else { throw LabError("make \(path) of \(bytes) bytes", errorNumber: outcome) }
    }
}
