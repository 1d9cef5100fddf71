import Foundation
import LinuxPlatform
import ManagerAPI

/// libvirt's own folders, and the one beside them that the manager shares with the hook.
///
/// integrations/libvirt/holdfast is the hook.
package struct LibvirtFolders: Sendable {
    private let definitions = "/etc/libvirt/qemu"
    private let state = "/var/lib/libvirt/qemu"
    private let own = "/var/lib/libvirt/holdfast"
    /// The command line program, and the folder of the socket at which it reaches the manager.
    private let program: String
    private let runDirectory: String

    /// How many saved definitions are kept of one VM.
    private static let savedLimit = 10

    package init(program: String, runDirectory: String) {
        (self.program, self.runDirectory) = (program, runDirectory)
    }

    static func time(of folder: String) -> Int64? { try? FileStatus.of(folder).modified }

    var definitionTimes: [Int64?] { [definitions, definitions + "/autostart"].map(LibvirtFolders.time) }

    /// They change with the metadata of any snapshot or checkpoint.
    var historyTimes: [Int64?] {
        [state + "/snapshot", state + "/checkpoint"].flatMap { folder in
            ((try? Folder.names(in: folder)) ?? []).sorted().map {
                LibvirtFolders.time(of: folder + "/" + $0)
            }
        }
    }

    /// Tells the hook for which VMs it must ask, and whom.
    func list(_ uuids: Set<String>) throws(SystemError) {
        let lines = [program, runDirectory, StartHook.probeUUID] + uuids.sorted()
        try write(lines.map { $0 + "\n" }.joined(), as: "vms", in: own)
    }

    /// Lets one start pass the hook while `body` runs.
    func withPass<Result>(for uuid: String, _ body: () throws(LibvirtError) -> Result) throws(LibvirtError)
        -> Result
    {
        let path = "\(own)/\(uuid).pass"
        // Without the file, the hook asks the manager.
        _ = FileManager.default.createFile(atPath: path, contents: nil)
        defer { try? FileManager.default.removeItem(atPath: path) }
        return try body()
    }

    /// Keeps a definition that is about to be replaced or removed; returns the path of the file.
    func save(_ text: String, of uuid: String) throws(SystemError) -> String {
        let folder = own + "/saved"
        let name = "\(uuid).\(Date().ISO8601Format()).xml"
        try write(text, as: name, in: folder)
        let all = ((try? Folder.names(in: folder)) ?? []).filter { $0.hasPrefix(uuid) }.sorted()
        for old in all.dropLast(LibvirtFolders.savedLimit) {
            try? FileManager.default.removeItem(atPath: folder + "/" + old)
        }
        return folder + "/" + name
    }

    private func write(_ text: String, as name: String, in folder: String) throws(SystemError) {
        try Folder.make(folder)
        try WholeFile.write([Array(text.utf8)], as: name, in: folder)
    }
}
