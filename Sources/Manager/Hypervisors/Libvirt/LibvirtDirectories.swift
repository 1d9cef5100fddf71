import FoundationEssentials
import LinuxPlatform
import ManagerAPI

/// libvirt's own directories, and the directory beside them that the manager shares with the hook.
///
/// integrations/libvirt/holdfast is the hook.
package struct LibvirtDirectories: Sendable {
    private let definitions = "/etc/libvirt/qemu"
    private static let state = "/var/lib/libvirt/qemu"
    private var state: String { Self.state }
    private let own = "/var/lib/libvirt/holdfast"
    /// The command line program, and the directory of the socket at which it reaches the manager.
    private let program: String
    private let runDirectory: String

    /// How many saved definitions are kept of one VM.
    private static let savedLimit = 10

    package init(program: String, runDirectory: String) {
        self.program = program
        self.runDirectory = runDirectory
    }

    /// The account of the emulators, to which libvirt gives its state directory.
    static var emulatorUser: UInt32? { try? FileStatus.of(state).owner }

    static func time(of directory: String) -> Int64? { try? FileStatus.of(directory).modified }

    var definitionTimes: [Int64?] { [definitions, definitions + "/autostart"].map(LibvirtDirectories.time) }

    /// These times change with the metadata of any snapshot or checkpoint.
    var historyTimes: [Int64?] {
        [state + "/snapshot", state + "/checkpoint"].flatMap { directory in
            ((try? Directory.names(in: directory)) ?? []).sorted().map {
                LibvirtDirectories.time(of: directory + "/" + $0)
            }
        }
    }

    /// How the files of one domain look; libvirt replaces one of them at each change.
    struct Stamp: Equatable, Sendable {
        let name: String
        let id: Int32?
        /// Time and inode of a domain's status, its definition, and the directories of its snapshots and
        /// checkpoints.
        let files: [SIMD2<Int64>?]
        /// The numbers of the emulator's file descriptors.
        var descriptors: [String] = []

        var hasHistory: Bool { files.suffix(2).contains { $0 != nil } }
    }

    /// `id` is nil unless the domain runs.
    func stamp(of name: String, id: Int32?, runDirectory: String) -> Stamp {
        let paths = [
            id.map { _ in "\(runDirectory)/\(name).xml" }, "\(definitions)/\(name).xml",
            "\(state)/snapshot/\(name)", "\(state)/checkpoint/\(name)",
        ]
        let files = paths.map { path in
            path.flatMap { try? FileStatus.of($0) }.map {
                SIMD2($0.modified, Int64(truncatingIfNeeded: $0.inode))
            }
        }
        return Stamp(name: name, id: id, files: files)
    }

    /// Tells the hook whom to ask, and what to refuse without an answer.
    func list(_ uuids: Set<String>, disks: GuardedDisks) throws(SystemError) {
        let lines = [program, runDirectory, StartHook.probeUUID] + uuids.sorted()
        // An empty file is safe if encoding fails: the hook proves nothing by a list it cannot read.
        let json = String(decoding: (try? JSONEncoder().encode(disks)) ?? Data(), as: UTF8.self)
        for directory in [StartHook.directory, own] {
            try write(json, as: "disks", in: directory)
            try write(lines.map { $0 + "\n" }.joined(), as: "vms", in: directory)
        }
    }

    /// Lets the hook know that a VM may run elsewhere when its end here is noticed; false on failure.
    func abandon(_ uuid: String) -> Bool {
        (try? write("", as: uuid + ".abandoned", in: StartHook.directory)) != nil
    }

    /// Removes the passes of an earlier run, whose orders may have ended.
    func withdrawPasses() {
        for name in (try? Directory.names(in: StartHook.directory)) ?? [] where name.hasSuffix(".admitted") {
            try? SmallFile.remove(StartHook.directory + "/" + name)
        }
    }

    /// Lets one start pass the hook while `body` runs.
    func withPass<Result>(for uuid: String, _ body: () throws(LibvirtError) -> Result) throws(LibvirtError)
        -> Result
    {
        let path = "\(StartHook.directory)/\(uuid).admitted"
        try? SmallFile.remove("\(StartHook.directory)/\(uuid).migrate")
        // A failure is harmless: without the file, the hook asks the manager.
        _ = try? Descriptor.replace(path)
        defer { try? SmallFile.remove(path) }
        return try body()
    }

    /// Keeps a definition that is about to be replaced or removed; returns the path of the file.
    func save(_ text: String, of uuid: String) throws(SystemError) -> String {
        let directory = own + "/saved"
        let name = "\(uuid).\(Date().ISO8601Format()).xml"
        try write(text, as: name, in: directory)
        let all = ((try? Directory.names(in: directory)) ?? []).filter { $0.hasPrefix(uuid) }.sorted()
        for old in all.dropLast(LibvirtDirectories.savedLimit) {
            try? SmallFile.remove(directory + "/" + old)
        }
        return directory + "/" + name
    }

    private func write(_ text: String, as name: String, in directory: String) throws(SystemError) {
        try Directory.make(directory)
        try WholeFile.write([Array(text.utf8)], as: name, in: directory)
    }
}
