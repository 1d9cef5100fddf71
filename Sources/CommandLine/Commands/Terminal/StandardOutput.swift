import Glibc

/// The other end of standard output.
package enum StandardOutput {
    /// False once the pipe, socket or terminal is closed.
    ///
    /// Unlike SIGPIPE, this needs no write.
    ///
    /// The corresponding C function is `poll`.
    package static var hasReader: Bool {
        var entry = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
        // The list has one entry, which lives until the call returns.
        return unsafe poll(&entry, 1, 0) <= 0
    }
}
