import Glibc
import LinuxPlatform
import PoolModel

extension TextFile {
    /// Opens the file in VISUAL, EDITOR or `editor`, and waits for it.
    static func edit(_ file: String) throws(CommandFailure) {
        let script = #"exec ${VISUAL:-${EDITOR:-editor}} "$0""#
        let ending = try? ChildProcess.start(
            "/bin/sh",
            ["-c", script, file],
            input: dup(0),
            output: dup(1),
            errors: dup(2),
            inNewSession: false
        ).ending(deadline: .distantFuture)
        guard ending == .exited(status: 0) else {
            throw CommandFailure(.usage, "the editor failed, so nothing was changed")
        }
    }
}
