import CLinux

/// A failed call to a local service, with its errno.
package struct LocalError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The call, as its manual page is named.
    package let call: String
    /// The errno value.
    package let code: Int32

    /// Creates the error from a C result, which is -errno.
    init(_ call: String, result: Int) {
        self.call = call
        code = Int32(truncatingIfNeeded: -result)
    }

    init(_ call: String, result: Int32) { self.init(call, result: Int(result)) }

    /// Whether the call would have blocked, because a queue is full or no data has arrived.
    package var wouldWait: Bool { code == 11 }

    /// Whether the caller lacks the permission (EACCES).
    package var isDenial: Bool { code == 13 }

    /// `connect: No such file or directory (ENOENT)`.
    package var description: String {
        var text = [UInt8](repeating: 0, count: 160)
        unsafe text.withUnsafeMutableBytes { room in
            // Writes at most `count` characters and always ends them with 0.
            unsafe ls_error_text(code, room.baseAddress, room.count)
        }
        return "\(call): \(String(decoding: text.prefix { $0 != 0 }, as: UTF8.self))"
    }
}
