import PoolModel

/// Identifies a process by PID and start time, so that a reused PID is detected.
package struct ProcessIdentity: Hashable, Sendable {
    package let pid: Int32
    /// When the process started, in clock ticks since boot; field 22 of /proc/PID/stat, see proc(5).
    package let startTicks: UInt64

    package init(pid: Int32, startTicks: UInt64) {
        self.pid = pid
        self.startTicks = startTicks
    }

    /// The current state of a process.
    package struct State: Hashable, Sendable {
        package let startTicks: UInt64
        /// `R`, `S`, `D`, `T` for stopped, `Z` for ended and not yet reaped.
        package let letter: Character
        /// The parent's PID; 0 if it has none in this PID namespace.
        package let parent: Int32
        let threadCount: Int
    }

    /// The state of `pid`; nil if there is no such process.
    package static func state(of pid: Int32) -> State? {
        guard let bytes = try? SmallFile.read("/proc/\(pid)/stat") else { return nil }
        // The name in parentheses may hold anything; the fields begin after the last parenthesis.
        guard let close = bytes.lastIndex(of: UInt8(ascii: ")")) else { return nil }
        let fields = bytes[(close + 1)...].split(separator: UInt8(ascii: " "), maxSplits: 20)
        func field(_ index: Int) -> String { String(decoding: fields[index], as: UTF8.self) }
        guard fields.count > 19, let letter = field(0).first, let ticks = UInt64(field(19)) else {
            return nil
        }
        return State(
            startTicks: ticks,
            letter: letter,
            parent: Int32(field(1)) ?? 0,
            threadCount: Int(field(17)) ?? 1
        )
    }

    /// The real user id of `pid`; nil if there is no such process.
    package static func user(of pid: Int32) -> UInt32? {
        let text = String(decoding: (try? SmallFile.read("/proc/\(pid)/status")) ?? [], as: UTF8.self)
        let line = text.split(separator: "\n").first { $0.hasPrefix("Uid:") }
        return line?.split(separator: "\t").dropFirst().first.flatMap { UInt32($0) }
    }

    /// This user's running processes with this command name; any account can give its own that name.
    package static func all(named name: String) throws(SystemError) -> [ProcessIdentity] {
        try Directory.names(in: "/proc").compactMap { entry in
            guard let pid = Int32(entry), SmallFile.firstLine(of: "/proc/\(pid)/comm") == name,
                user(of: pid) == OwnProcess.user, let state = state(of: pid)
            else { return nil }
            let process = ProcessIdentity(pid: pid, startTicks: state.startTicks)
            return process.isRunning ? process : nil
        }
    }

    /// Whether any thread of this same process is left.
    package var isRunning: Bool {
        guard let state = ProcessIdentity.state(of: pid), state.startTicks == startTicks else { return false }
        guard state.letter == "Z" || state.letter == "X" else { return true }
        // The main thread shows as a zombie while another thread still waits for a write.
        return state.threadCount > 1
    }

    /// Whether the process was killed or has exited, but a thread of it is still in the kernel.
    package var isDying: Bool {
        guard let state = ProcessIdentity.state(of: pid), state.startTicks == startTicks else { return false }
        if state.letter == "Z" { return state.threadCount > 1 }
        guard state.letter == "D", let bytes = try? SmallFile.read("/proc/\(pid)/status") else {
            return false
        }
        let line = String(decoding: bytes, as: UTF8.self).split(separator: "\n").first {
            $0.hasPrefix("ShdPnd:")
        }
        // Bit 8 of the pending signals is SIGKILL.
        return (line.flatMap { UInt64($0.suffix(16), radix: 16) } ?? 0) & 0x100 != 0
    }

    /// Whether `word` is an entry of the given /proc file, such as the arguments or the environment.
    package func shows(_ word: String, in file: String) -> Bool {
        guard let bytes = try? SmallFile.read("/proc/\(pid)/\(file)", limit: 1 << 20) else { return false }
        return bytes.split(separator: 0).contains { String(decoding: $0, as: UTF8.self) == word }
    }
}
