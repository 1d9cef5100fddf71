import CLinux

/// Whole small files: sysfs entries, keys, boot ids.
package enum SmallFile {
    /// The content of a file of at most `limit` bytes; a longer one is an error (EFBIG).
    package static func read(_ path: String, limit: Int = 1 << 16, _ how: OpenMode = []) throws(SystemError)
        -> [UInt8]
    {
        let file = try Descriptor.open(path, how.union(.read))
        var content = [UInt8](repeating: 0, count: min(limit + 1, 4096))
        var count = 0
        while count < content.count {
            let got = unsafe content.withUnsafeMutableBytes { room in
                // At most the rest of the array is written.
                unsafe hf_read(file.number, room.baseAddress?.advanced(by: count), room.count - count)
            }
            guard got >= 0 else { throw SystemError("read", path, result: got) }
            if got == 0 { break }
            count += got
            if count == content.count { content += repeatElement(0, count: min(count, limit + 1 - count)) }
        }
        guard count <= limit else { throw SystemError(call: "read", subject: path, code: 27) }
        content.removeLast(content.count - count)
        return content
    }

    /// The first line of a file without the newline; nil when it cannot be read.
    package static func firstLine(of path: String) -> String? {
        guard let bytes = try? read(path) else { return nil }
        return String(decoding: bytes.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    }

    package static func exists(_ path: String) -> Bool { (try? FileStatus.of(path)) != nil }

    /// Removes the file, if there is one.
    package static func remove(_ path: String) throws(SystemError) {
        let result = unsafe hf_unlink(path)
        guard result == 0 || result == -2 else { throw SystemError("unlink", path, result: result) }
    }

    /// Writes to a file that exists, such as a setting of the kernel.
    package static func set(_ path: String, to text: String) throws(SystemError) {
        let file = try Descriptor.open(path, .write)
        try writeAll(Array(text.utf8), to: file.number, path: path)
    }

    /// Writes all of `bytes` to an open descriptor.
    package static func writeAll(_ bytes: [UInt8], to number: Int32, path: String) throws(SystemError) {
        var offset = 0
        while offset < bytes.count {
            let sent = unsafe bytes.withUnsafeBytes { buffer in
                // The rest of the array is read.
                unsafe hf_write(number, buffer.baseAddress?.advanced(by: offset), buffer.count - offset)
            }
            guard sent > 0 else { throw SystemError("write", path, result: sent == 0 ? -28 : sent) }
            offset += sent
        }
    }
}
