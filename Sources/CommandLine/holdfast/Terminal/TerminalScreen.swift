import Glibc

/// Takes over the terminal on standard input and output, and gives it back as it was.
package final class TerminalScreen {
    private var former = termios()
    private let hasKeyboard: Bool

    /// Switches to the alternate screen, hides the cursor, and turns off echo and line wrapping.
    package init() {
        // The structures live until the calls return.
        hasKeyboard = unsafe tcgetattr(STDIN_FILENO, &former) == 0
        if hasKeyboard {
            var modes = former
            // Without ISIG, Ctrl-C arrives as a key, and Ctrl-Z cannot leave the terminal in this state.
            modes.c_lflag &= ~tcflag_t(ICANON | ECHO | ISIG)
            _ = unsafe tcsetattr(STDIN_FILENO, TCSANOW, &modes)
        }
        write("\u{1B}[?1049h\u{1B}[?25l\u{1B}[?7l")
    }

    deinit {
        write("\u{1B}[?7h\u{1B}[?25h\u{1B}[?1049l")
        // The structure lives until the call returns.
        if hasKeyboard { _ = unsafe tcsetattr(STDIN_FILENO, TCSAFLUSH, &former) }
    }

    /// The size in characters; 80 by 24 if the terminal does not tell it.
    ///
    /// The corresponding C function is `ioctl` with `TIOCGWINSZ`.
    package var size: (columns: Int, rows: Int) {
        var size = winsize()
        // The kernel writes one `winsize`.
        let result = unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size)
        return result == 0 && size.ws_col > 0 && size.ws_row > 0
            ? (Int(size.ws_col), Int(size.ws_row)) : (80, 24)
    }

    package func write(_ text: String) {
        print(text, terminator: "")
        fflush(nil)
    }

    /// Waits for keys and returns their bytes; nil if the terminal is gone.
    package func keys(waitingMilliseconds: Int32) -> [UInt8]? {
        var entry = pollfd(fd: hasKeyboard ? STDIN_FILENO : -1, events: Int16(POLLIN), revents: 0)
        // The list has one entry, which lives until the call returns.
        guard unsafe poll(&entry, 1, waitingMilliseconds) > 0 else { return [] }
        var bytes = [UInt8](repeating: 0, count: 256)
        // The buffer has room for the 256 bytes.
        let count = unsafe read(STDIN_FILENO, &bytes, 256)
        return count > 0 ? Array(bytes[..<count]) : nil
    }
}
