import CLinux

/// A failed system call, with its subject and errno.
package struct SystemError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The call, as its manual page is named: `open`.
    package let call: String
    /// The path, address or interface that the call used.
    package let subject: String
    /// The errno value.
    package let code: Int32

    package init(call: String, subject: String, code: Int32) {
        self.call = call
        self.subject = subject
        self.code = code
    }

    /// Creates the error from a CLinux result, which is -errno.
    init(_ call: String, _ subject: String, result: Int) {
        self.init(call: call, subject: subject, code: Int32(truncatingIfNeeded: -result))
    }

    init(_ call: String, _ subject: String, result: Int32) { self.init(call, subject, result: Int(result)) }

    /// The errno's symbol: `EIO`.
    package var name: String { SystemError.name(of: code) }

    /// Whether the path was refused, because somebody else could have redirected it.
    package var isUntrustedPath: Bool { code == HF_UNTRUSTED }

    /// The message: `open /dev/watchdog: Device or resource busy (EBUSY)`.
    package var description: String { "\(call) \(subject): \(SystemError.text(of: code)) (\(name))" }

    /// The corresponding C function is `strerrorname_np`.
    package static func name(of code: Int32) -> String {
        // The result is a constant string of the C library, or "E?".
        unsafe String(cString: hf_error_name(code))
    }

    /// The corresponding C function is `strerrordesc_np`.
    package static func text(of code: Int32) -> String {
        unsafe withUnsafeTemporaryAllocation(of: CChar.self, capacity: 160) { text in
            // Writes at most `count` bytes and always ends them with 0.
            unsafe hf_error_text(code, text.baseAddress, text.count)
            return unsafe String(decoding: UnsafeRawBufferPointer(text).prefix { $0 != 0 }, as: UTF8.self)
        }
    }
}
