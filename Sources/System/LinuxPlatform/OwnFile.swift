import ByteFormat

/// A small local text file that is replaced atomically and synced, so that it survives any crash.
///
/// The first line holds the kind and version. Lines of `key = value` follow. The last line is the CRC-32C of
/// everything before it, which detects damage. Only one thread of one process writes the file. Reading and
/// writing block.
package struct OwnFile: Sendable {
    /// The directory, which must exist.
    package let directory: String
    package let name: String
    /// The first line, with kind and version: `holdfast-incarnation 1`.
    package let kind: String

    /// The largest file that is read.
    static let limit = 1 << 16

    private let keepsSpare: Bool

    /// With `keepsSpare`, the file can be replaced on a full disk.
    package init(directory: String, name: String, kind: String, keepsSpare: Bool = false) {
        self.keepsSpare = keepsSpare
        self.directory = directory
        self.name = name
        self.kind = kind
    }

    package var path: String { directory + "/" + name }

    /// The pairs of the file, nil when there is none yet.
    ///
    /// A leftover of an interrupted write is ignored.
    package func read() throws(OwnFileError) -> [String: String]? {
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try SmallFile.read(path, limit: OwnFile.limit)
        } catch {
            if error.code == 2 { return nil }
            throw .cannotRead(error)
        }
        return try parse(bytes)
    }

    /// Replaces the file: temporary file, fsync, rename, fsync of the directory.
    ///
    /// On return it is on the medium.
    ///
    /// After an error the old content remains. If only the directory's sync failed, the file may have the new
    /// content.
    package func write(_ pairs: [(key: String, value: String)]) throws(OwnFileError) {
        var text = kind + "\n"
        for pair in pairs {
            precondition(OwnFile.isPlain(pair.key) && !pair.key.contains("="), "a key is one line without =")
            precondition(OwnFile.isPlain(pair.value), "a value is one line")
            text += "\(pair.key) = \(pair.value)\n"
        }
        var bytes = Array(text.utf8)
        bytes += Array("crc32c = \(OwnFile.checksum(of: bytes))\n".utf8)
        precondition(bytes.count <= OwnFile.limit, "an own file is small")
        do throws(SystemError) {
            guard keepsSpare else { return try WholeFile.write([bytes], as: name, in: directory) }
            try WholeFile.swap(in: bytes, as: name, in: directory)
        } catch {
            throw .cannotWrite(error, path: path)
        }
    }

    private func parse(_ bytes: [UInt8]) throws(OwnFileError) -> [String: String] {
        let text = String(decoding: bytes, as: UTF8.self)
        let lines = text.split(separator: "\n", omittingEmptySubsequences: true)
        guard let last = lines.last, last.hasPrefix("crc32c = ") else {
            throw .damaged(path: path, why: "no checksum")
        }
        let stated = last.dropFirst("crc32c = ".count)
        let covered = Array(bytes.prefix(max(0, bytes.count - last.utf8.count - 1)))
        let found = OwnFile.checksum(of: covered)
        guard stated == found else {
            throw .damaged(path: path, why: "the checksum is \(found), the file says \(stated)")
        }
        guard let first = lines.first, first == kind else {
            throw .damaged(path: path, why: "it is '\(lines.first ?? "")', not '\(kind)'")
        }
        var pairs: [String: String] = [:]
        for line in lines.dropFirst().dropLast() {
            guard let mark = line.firstIndex(of: "=") else {
                throw .damaged(path: path, why: "a line without =")
            }
            let key = line[..<mark].drop { $0 == " " }
            let value = line[line.index(after: mark)...]
            pairs[OwnFile.trimmed(key)] = OwnFile.trimmed(value)
        }
        return pairs
    }

    private static func trimmed(_ text: Substring) -> String {
        var rest = text.drop { $0 == " " }
        while rest.last == " " { rest.removeLast() }
        return String(rest)
    }

    private static func isPlain(_ text: String) -> Bool { !text.utf8.contains { $0 < 0x20 } }

    private static func checksum(of bytes: [UInt8]) -> String {
        let text = String(CRC32C.checksum(of: bytes.span), radix: 16)
        return String(repeating: "0", count: 8 - text.count) + text
    }
}

/// Why an own file could not be read or written.
package enum OwnFileError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file exists but cannot be read.
    case cannotRead(SystemError)
    /// The content differs from what was written.
    case damaged(path: String, why: String)
    /// The write failed, and the old content remains.
    case cannotWrite(SystemError, path: String)

    /// The message, with the next step.
    package var description: String {
        switch self {
        case .cannotRead(let error):
            "\(error); this host acts as if it had been a member before its restart; check the disk and the permissions"
        case .damaged(let path, let why):
            "\(path) is damaged: \(why); this host acts as if it had been a member before its restart; check the disk; "
                + "the next start rewrites the file"
        case .cannotWrite(let error, let path):
            "\(path) was not written: \(error); the old content remains and this host does not join until it can be "
                + "written; check the disk's space and permissions"
        }
    }
}
