import FoundationEssentials
import LinuxPlatform
import StorageAccess

/// One file with UEFI variables or TPM state, and the pool's copies of it.
///
/// Every call may block.
///
/// Each run of the VM gives the file a higher *serial*. `PATH.holdfast` holds it, and a copy has it as its
/// first line. A file from before the first run counts by its age, and no file as 0 (decision 0101).
struct FirmwareFile: Hashable, Sendable {
    let path: String
    let uuid: String
    /// The directories for copies: this host's own, then the pool's shared one.
    let stores: [String]
    var isTPM = false

    private static let limitBytes = 64 << 20
    private var name: String { String(path.split(separator: "/").last ?? "") }
    private var copyName: String {
        uuid + (name.hasSuffix(".permall") ? "." + name : isTPM ? ".tpm" : ".nvram")
    }

    /// Above every file time in seconds.
    static let firstSerial = 10_000_000_000

    /// The serial of the file that libvirt would use.
    var ownSerial: Int {
        guard let status = try? FileStatus.of(path) else { return 0 }
        return FirmwareFile.serial(in: path + ".holdfast") ?? max(1, Int(status.modified / 1_000_000_000))
    }

    /// Raises the file's serial, because it may have changes that no copy has.
    ///
    /// Returns the new serial.
    @discardableResult
    func outdateCopies() -> Int {
        if ownSerial > 0 { try? stamp(max(ownSerial, FirmwareFile.firstSerial) + 1) }
        return ownSerial
    }

    /// The serial of the newest state that this host reaches.
    var bestSerial: Int { max(ownSerial, newestCopy?.serial ?? 0) }

    private var newestCopy: (path: String, serial: Int)? {
        stores.map { $0 + "/" + copyName }.compactMap { path in
            FirmwareFile.serial(in: path).map { (path, $0) }
        }.max { $0.1 < $1.1 }
    }

    /// Puts the newest copy in place, unless the file is as new.
    ///
    /// The replaced file is kept in the same directory.
    func restore() throws(SystemError) {
        guard let copy = newestCopy, copy.serial > ownSerial else { return }
        let content = Array(try FirmwareFile.read(copy.path, .noFollow).drop { $0 != 10 }.dropFirst())
        let directory = DiskImages.directory(of: path)
        // Make missing directories that swtpm's user can enter, whatever this process's umask is.
        for level in sequence(first: directory, next: DiskImages.directory).prefix(while: {
            !$0.isEmpty && DiskImages.isMissing($0)
        }).reversed() {
            try? Directory.makeNew(level, permissions: 0o711)
        }
        if let former = try? FirmwareFile.read(path) {
            try WholeFile.write([former], as: name + ".replaced", in: directory)
        }
        try WholeFile.write([content], as: name, in: directory)
        try stamp(copy.serial)
    }

    func stamp(_ serial: Int) throws(SystemError) {
        try WholeFile.write(
            [Array("\(serial)\n".utf8)],
            as: name + ".holdfast",
            in: DiskImages.directory(of: path)
        )
    }

    /// Copies `content` to a store.
    ///
    /// The copy of the run before is kept, and that of a later run is not touched.
    func copy(_ content: [UInt8], serial: Int, to store: String) throws(SystemError) {
        let target = store + "/" + copyName
        if let present = FirmwareFile.serial(in: target), present != serial {
            guard present < serial else { return }
            try WholeFile.write(
                [try FirmwareFile.read(target, .noFollow)],
                as: copyName + ".previous",
                in: store
            )
        }
        try WholeFile.write([Array("\(serial)\n".utf8), content], as: copyName, in: store)
    }

    /// Nothing vouches for a link on the storage, so a copy is read with `noFollow`.
    static func read(_ path: String, _ how: OpenMode = []) throws(SystemError) -> [UInt8] {
        try SmallFile.read(
            path,
            limit: min(FileStatus.of(path).byteCount + 4096, limitBytes),
            how.union(.regular)
        )
    }

    private static func serial(in path: String) -> Int? {
        guard let head = try? Descriptor.open(path, [.read, .regular, .noFollow]).read(12, at: 0, path: path)
        else { return nil }
        return Int(String(decoding: head.prefix { $0 != 10 }, as: UTF8.self))
    }
}
