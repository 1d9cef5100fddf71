import Glibc
import LabPlatform

/// The real server of a lab's statefile: Debian's tgtd or nfs-ganesha in a namespace of its own.
///
/// `apply` sets the active faults, regardless of the previous ones. The server's disk is a small tmpfs, which
/// is easy to fill and can be exported on any machine.
final class StorageServer {
    private let plan: LabPlan
    private let paths: LabPaths
    private let topology: Topology
    private let storage: StorageNetwork
    /// The active faults.
    private(set) var faults: Set<ServerFault> = []
    /// The hosts that the server refuses.
    private var refused: Set<Int> = []
    private var service: Int32?
    private var portmapper: Int32?

    static let nfsPort: UInt16 = 2049
    static let mountPort: UInt16 = 20048
    private static let portmapperPort: UInt16 = 111
    private static let diskBytes: Int64 = 96 << 20
    private static let unitBytes: Int64 = 256 << 20
    /// A server normally starts within a second, but may take far longer on a busy machine.
    private static let startSeconds: Int64 = 60

    /// Checks that the required tools are installed.
    ///
    /// The error names the missing package.
    static func checkMachine(_ statefile: LabStatefile) throws(LabError) {
        let tools: [(String, String)] =
            switch statefile {
            case .file, .ceph: []
            case .block: [("losetup", "mount")]
            case .iscsi: [("tgtd", "tgt"), ("tgtadm", "tgt"), ("nsenter", "util-linux"), ("tc", "iproute2")]
            case .nfs: [("ganesha.nfsd", "nfs-ganesha"), ("rpcbind", "rpcbind"), ("tc", "iproute2")]
            }
        for (tool, package) in tools { _ = try Topology.tool(tool, package: package) }
        let canExport = FileTree.names(in: "/usr/lib").contains {
            FileTree.exists("/usr/lib/\($0)/ganesha/libfsalvfs.so")
        }
        guard statefile != .nfs || canExport else {
            throw LabError("nfs-ganesha cannot export a directory here: 'apt-get install nfs-ganesha-vfs'")
        }
    }

    /// Makes the server's disk, namespace and cables, and starts the server.
    init(plan: LabPlan, topology: Topology) throws(LabError) {
        self.plan = plan
        paths = LabPaths(root: plan.directory)
        self.topology = topology
        storage = StorageNetwork(plan: topology.plan)
        try mountDisk()
        try FileTree.makeDirectory(paths.serverDirectory)
        // A destination for moving the statefile.
        try FileTree.makeDirectory(paths.serverDirectory + "/second")
        try topology.buildServer(storage)
        try start()
    }

    /// Mounts a disk in memory.
    ///
    /// nfs-ganesha 6.5 exports no tmpfs, so it gets an ext4 image that lies in a tmpfs.
    private func mountDisk() throws(LabError) {
        let mount = try Topology.tool("mount", package: "mount")
        let memory = paths.serverDisk + (plan.statefile == .nfs ? "-image" : "")
        for directory in [paths.serverDisk, memory] { try FileTree.makeDirectory(directory) }
        let size = StorageServer.diskBytes * (plan.statefile == .nfs ? 1 : 4)
        try Processes.run(mount, ["-t", "tmpfs", "-o", "size=\(size)", "holdfast-lab-server", memory])
        guard plan.statefile == .nfs else { return }
        // The loop device keeps the tmpfs alive, and frees it when the disk is unmounted.
        defer { _ = try? Processes.run(Topology.tool("umount", package: "mount"), ["-l", memory]) }
        try Processes.run(
            try Topology.tool("mkfs.ext4", package: "e2fsprogs"),
            ["-q", "-b", "4096", "-m", "0", "-O", "^has_journal", memory + "/disk", "\(size >> 10)k"]
        )
        // `mount -o loop` would look at every loop device, and wait for one that another lab has stalled.
        try LoopDevices.attach(memory + "/disk", as: memory + "/device")
        defer { LoopDevices.detach(below: memory) }
        try Processes.run(mount, ["-o", "nodelalloc", memory + "/device", paths.serverDisk])
    }

    // MARK: Faults

    /// Activates exactly these faults.
    func apply(_ wanted: Set<ServerFault>) throws(LabError) {
        let before = faults
        faults = wanted
        try topology.setPortal(1, isOut: wanted.contains(.portal), storage)
        setFull(wanted.contains(.full))
        let hasNewOffer = !before.symmetricDifference(wanted).isDisjoint(with: ServerFault.ofOffer)
        if hasNewOffer || wanted.contains(.killed) { kill() }
        if service == nil, !wanted.contains(.killed) { try start() }
        for process in [service, portmapper].compactMap({ $0 }) {
            Processes.signal(process, wanted.contains(.stopped) ? SIGSTOP : SIGCONT)
        }
    }

    /// Answers these hosts with TCP resets and serves all others.
    func refuse(_ hosts: Set<Int>) throws(LabError) {
        guard hosts != refused else { return }
        try topology.rule(storage.refusal(of: hosts), in: storage.namespace)
        refused = hosts
    }

    /// Fills the server's disk to the last block, or frees that space again.
    private func setFull(_ isFull: Bool) {
        let ballast = paths.serverDisk + "/ballast"
        guard isFull else {
            FileTree.remove(ballast)
            return
        }
        guard let file = try? LabDescriptor(path: ballast, flags: OpenFlags.createNew) else { return }
        var (offset, size) = (Int64(0), 1 << 20)
        while size >= 4096 {
            if file.write([UInt8](repeating: 0x5a, count: size), at: offset) == 0 {
                offset += Int64(size)
            } else {
                size /= 2
            }
        }
    }

    // MARK: Processes

    /// Handles the exit of a child process.
    ///
    /// Returns a message if the server exited unexpectedly.
    func recordEnd(of pid: Int32, _ end: ProcessEnd) -> String? {
        guard pid == service || pid == portmapper else { return nil }
        if pid == service { service = nil } else { portmapper = nil }
        return "the server of the statefile exited unexpectedly: \(end); its log is \(paths.serverLog)"
    }

    /// Stops the server and its portmapper.
    func end() {
        kill()
        if let portmapper { StorageServer.end(portmapper) }
        portmapper = nil
    }

    private func kill() {
        if let service { StorageServer.end(service) }
        service = nil
    }

    private static func end(_ pid: Int32) {
        Processes.end(pid)
        _ = Processes.waitForEnd(of: pid)
    }

    private func start() throws(LabError) {
        switch plan.statefile {
        case .file, .block, .ceph: preconditionFailure("a server serves iSCSI or NFS")
        case .iscsi: try startTarget()
        case .nfs: try startDirectory()
        }
    }

    /// Starts a program in the server's namespaces, after `preparation` in its mount namespace.
    ///
    /// The program runs with real-time priority if permitted, because load on this machine would not delay a
    /// real array.
    private func run(_ program: String, after preparation: String) throws(LabError) -> Int32 {
        let script = "\(preparation); rt=; chrt --rr 2 true && rt='chrt --rr 2'; exec $rt \(program)"
        var start = ProgramStart(
            topology.ip,
            ["netns", "exec", storage.namespace, "/bin/sh", "-c", "set -e; " + script]
        )
        start.cgroupProcesses = plan.cgroup.map { $0 + "/bench/cgroup.procs" }
        start.hasOwnSession = true
        let log = try LabDescriptor(path: paths.serverLog, flags: OpenFlags.appendToLog)
        return try Processes.start(start, output: log, errors: log)
    }

    /// Waits until a program is ready; returns false if it exits first.
    private func wait(for pid: Int32, until isSo: () -> Bool) throws(LabError) -> Bool {
        let deadline = LabClock.now + StorageServer.startSeconds * LabClock.second
        while LabClock.now < deadline {
            if isSo() { return true }
            if Processes.endIfOver(pid) != nil { return false }
            LabPoller.wait(for: 20)
        }
        throw LabError(
            "the statefile's server is not ready after \(StorageServer.startSeconds) s; its log is \(paths.serverLog)"
        )
    }

    // MARK: iSCSI

    /// Starts tgtd with one target.
    ///
    /// The LUN is created before logins are allowed.
    private func startTarget() throws(LabError) {
        // tgtd's control socket is in a directory of its own, so that several labs have one each.
        let pid = try run(
            "tgtd -f -C 0 --iscsi portal=0.0.0.0:3260",
            after: "mkdir -p /var/run/tgtd; mount -t tmpfs tgtd /var/run/tgtd"
        )
        service = pid
        guard try wait(for: pid, until: { (try? administer("--mode sys --op show")) != nil }) else {
            service = nil
            throw LabError("tgtd ended at once; its log is \(paths.serverLog)")
        }
        let secret =
            faults.contains(.wrongSecret) ? "another-secret-than-before" : try StorageServer.secret(paths)
        let user = StatefilePlace.user
        try administer("--mode target --op new --tid 1 -T \(StatefilePlace.target(plan))")
        try administer("--mode account --op new --user \(user) --password \(secret)")
        try administer("--mode account --op bind --tid 1 --user \(user)")
        if !faults.contains(.removed) {
            try offer(faults.contains(.wrongUnit) ? "other" : "unit", as: 1)
            // A destination for moving the statefile.
            try offer("second", as: 2)
        }
        try administer("--mode target --op bind --tid 1 -I ALL")
    }

    /// Gives the target a logical unit on a file of this name.
    private func offer(_ name: String, as number: Int) throws(LabError) {
        let file = "\(paths.serverDisk)/\(name)"
        if !FileTree.exists(file) {
            let unit = try LabDescriptor(path: file, flags: OpenFlags.createNew)
            let outcome = unit.resize(to: StorageServer.unitBytes)
            guard outcome == 0 else { throw LabError("make \(file)", errorNumber: outcome) }
        }
        let unit = "--mode logicalunit --tid 1 --lun \(number)"
        try administer("\(unit) --op new -b \(file)")
        try administer("\(unit) --op update --params scsi_sn=\(name),scsi_id=\(plan.id)-\(name)")
    }

    private func administer(_ words: String) throws(LabError) {
        guard let service else { throw LabError("no tgtd runs") }
        try Processes.run(
            Topology.tool("nsenter", package: "util-linux"),
            ["--target", "\(service)", "--mount", "--net", "tgtadm", "-C", "0", "--lld", "iscsi"]
                + words.split(separator: " ").map(String.init)
        )
    }

    /// The secret that the hosts have.
    private static func secret(_ paths: LabPaths) throws(LabError) -> String {
        let lines = FileTree.text(paths.chapSecrets)?.split(separator: "\n") ?? []
        guard let line = lines.first(where: { $0.hasPrefix("secret ") }) else {
            throw LabError("no secret in \(paths.chapSecrets)")
        }
        return String(line.dropFirst(7))
    }

    // MARK: NFS

    /// Starts nfs-ganesha with a private portmapper, which no client uses.
    private func startDirectory() throws(LabError) {
        if portmapper == nil {
            let pid = try run("rpcbind -f", after: "mount -t tmpfs portmapper /run")
            guard try wait(for: pid, until: { StorageServer.listens(pid, StorageServer.portmapperPort) })
            else {
                throw LabError("rpcbind ended at once; its log is \(paths.serverLog)")
            }
            portmapper = pid
        }
        let configuration = paths.root + "/ganesha.conf"
        try FileTree.write(ganeshaText, to: configuration)
        // Hide the machine's own portmapper, if it has one.
        let pid = try run(
            "ganesha.nfsd -F -f \(configuration) -L \(paths.serverLog) -p \(paths.root)/ganesha.pid -N EVENT",
            after: "[ ! -e /run/rpcbind.sock ] || mount --bind /dev/null /run/rpcbind.sock"
        )
        guard try wait(for: pid, until: { StorageServer.listens(pid, StorageServer.nfsPort) }) else {
            throw LabError("nfs-ganesha ended at once; its log is \(paths.serverLog)")
        }
        service = pid
    }

    private var ganeshaText: String {
        let export = """
            EXPORT { Export_Id = 1; Path = \(paths.serverDirectory); Pseudo = /statefile; Protocols = 3;
                Transports = TCP;
              Access_Type = RW; Squash = None; SecType = sys; FSAL { Name = VFS; } }
            """
        // Without the flusher option, nfs-ganesha 6 ends at once where it lacks CAP_SYS_RESOURCE.
        return """
            NFS_CORE_PARAM { Protocols = 3; NFS_Port = \(StorageServer.nfsPort); MNT_Port = \(StorageServer.mountPort);
              Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false; Allow_Set_Io_Flusher_Fail = true; }
            NFS_KRB5 { Active_krb5 = false; }
            MDCACHE { Dir_Chunk = 0; }
            DIRECTORY_SERVICES { DomainName = lab; Idmapping_Active = false; }
            LOG { Default_Log_Level = EVENT; }
            \(faults.contains(.removed) ? "" : export)

            """
    }

    /// Whether something listens on a TCP port in the network namespace of a process.
    private static func listens(_ pid: Int32, _ port: UInt16) -> Bool {
        let digits = String(port, radix: 16, uppercase: true)
        let ending = ":" + String(repeating: "0", count: 4 - digits.count) + digits
        return ["tcp", "tcp6"].contains { table in
            (FileTree.text("/proc/\(pid)/net/\(table)") ?? "").split(separator: "\n").contains { line in
                let words = line.split(separator: " ")
                // Local address, remote address, state; 0A is LISTEN.
                return words.count > 3 && words[1].hasSuffix(ending) && words[3] == "0A"
            }
        }
    }
}
