import LinuxPlatform

/// A guest keeps the QEMU that started it, while libvirt reports only the installed one.
extension Emulator {
    private static let chunkBytes = 1 << 20

    /// The QEMU version of each emulator whose program file has been replaced; `known` is the last answer.
    ///
    /// It may block.
    func replacedVersions(known: [ProcessIdentity: [Int]]) -> [ProcessIdentity: [Int]] {
        var byInode: [UInt64: [Int]] = [:]
        return domains().compactMap { process(of: $0) }.reduce(into: [:]) { found, process in
            let path = "/proc/\(process.pid)/exe"
            let target = Directory.target(ofLink: path)
            guard target?.hasSuffix(" (deleted)") == true, let inode = try? FileStatus.of(path).inode else {
                return
            }
            found[process] = known[process] ?? byInode[inode] ?? Emulator.version(of: process.pid)
            byInode[inode] = found[process]
        }
    }

    /// Finds the text that `--version` prints.
    ///
    /// The file is never run: a guest could have chosen it.
    private static func version(of pid: Int32) -> [Int]? {
        let mark = Array("QEMU emulator version ".utf8)
        guard let file = try? Descriptor.openProgram(of: pid) else { return nil }
        for offset in stride(from: 0, to: 256 * chunkBytes, by: chunkBytes) {
            // The chunks overlap, so that the text is whole in one of them.
            guard let bytes = try? file.read(chunkBytes + 64, at: offset, path: "program"), !bytes.isEmpty
            else {
                break
            }
            var rest = bytes[...]
            while let start = rest.firstIndex(of: mark[0]), start < chunkBytes {
                rest = bytes[(start + 1)...]
                guard bytes[start...].starts(with: mark) else { continue }
                let text = String(decoding: bytes[(start + mark.count)...].prefix(16), as: UTF8.self)
                return text.prefix { $0.isNumber || $0 == "." }.split(separator: ".").compactMap { Int($0) }
            }
        }
        return nil
    }
}
