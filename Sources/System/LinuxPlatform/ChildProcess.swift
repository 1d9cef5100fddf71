import CLinux
package import PoolModel

/// A child process, held by a pidfd so that a signal never reaches another process that reuses the PID.
package struct ChildProcess: ~Copyable, Sendable {
    package let pid: Int32
    /// The process's pidfd; negative before Linux 5.3, which has no pidfds.
    private let pidfd: Int32

    /// How a process ended.
    package enum Ending: Hashable, Sendable {
        case exited(status: Int32)
        case signalled(Int32)
    }

    /// Starts a program; nil for a stream means /dev/null, nil for `environment` the parent's.
    ///
    /// `cgroup` is the cgroup v2 directory to start it in. The `extras` become the descriptors from 3 on;
    /// all others are closed in the child. An urgent child runs before all ordinary processes, if permitted.
    /// Throws if the program cannot be executed. The corresponding C functions are `fork` and `execve`.
    package static func start(
        _ path: String,
        _ arguments: [String],
        environment: [String]? = nil,
        input: Int32? = nil,
        output: Int32? = nil,
        errors: Int32? = nil,
        cgroup: String? = nil,
        inNewSession: Bool = true,
        isUrgent: Bool = false,
        extras: [Int32] = [],
        as account: Account? = nil
    ) throws(SystemError) -> ChildProcess {
        let group: Int32
        if let cgroup {
            group = try Descriptor.open(cgroup, [.read, .directory]).release()
        } else {
            group = -1
        }
        defer { if group >= 0 { _ = hf_close(group) } }
        var pidfd: Int32 = -1
        let argumentList = CStringList([path] + arguments)
        let environmentList = environment.map { CStringList($0) }
        let numbers = UnsafeMutableBufferPointer<Int32>.allocate(capacity: extras.count)
        // The buffer has room for all of them, and is not used after this function.
        _ = unsafe numbers.initialize(fromContentsOf: extras)
        defer { unsafe numbers.deallocate() }
        let result = unsafe path.withCString { program in
            // All pointers live until the call has returned; the child has its own copy of the memory.
            var spawn = unsafe hf_spawn(
                path: program,
                arguments: argumentList.pointers,
                environment: environmentList?.pointers,
                standard_input: input ?? -1,
                standard_output: output ?? -1,
                standard_error: errors ?? -1,
                cgroup: group,
                new_session: inNewSession,
                urgent: isUrgent,
                extras: numbers.baseAddress,
                extra_count: Int32(extras.count),
                changes_user: account != nil,
                user: account?.user ?? 0,
                group: account?.group ?? 0
            )
            return unsafe hf_spawn_process(&spawn, &pidfd)
        }
        withExtendedLifetime((argumentList, environmentList)) {}
        guard result > 0 else { throw SystemError("execve", path, result: result) }
        return ChildProcess(pid: result, pidfd: pidfd)
    }

    private init(pid: Int32, pidfd: Int32) {
        self.pid = pid
        self.pidfd = pidfd
    }

    deinit { if pidfd >= 0 { _ = hf_close(pidfd) } }

    /// Waits for the process to end, however long that takes.
    package consuming func join() { hf_wait_for_child(pid) }

    /// Sends a signal, unless the process has ended.
    ///
    /// The corresponding C function is `pidfd_send_signal`.
    package borrowing func signal(_ number: Int32) {
        _ = pidfd >= 0 ? hf_pidfd_signal(pidfd, number) : hf_signal_child(pid, number)
    }

    /// Waits for the process to end, and returns nil if it still runs at `deadline`.
    ///
    /// Do not call it again after it has returned a result.
    package borrowing func ending(deadline: MonotonicInstant) -> Ending? {
        repeat {
            let left = deadline - BootClock().now()
            let milliseconds = Int32(clamping: max(0, min(left.nanoseconds / 1_000_000 + 1, 60_000)))
            // poll(2) ignores a negative descriptor, so without a pidfd this is a short pause.
            let pause = pidfd < 0 ? min(milliseconds, 10) : milliseconds
            _ = hf_poll(pidfd, true, false, left.nanoseconds > 0 ? pause : 0)
            var status: Int32 = 0
            let reaped = unsafe hf_reap(pid, &status)
            guard reaped >= 0 else { return nil }
            guard reaped == 1 else { continue }
            let signal = status & 0x7F
            return signal == 0 ? .exited(status: status >> 8 & 0xFF) : .signalled(signal)
        } while BootClock().now() < deadline
        return nil
    }
}

/// A NULL-terminated list of C strings for execve.
///
/// `pointers` is valid as long as the list lives.
@safe
private final class CStringList {
    let pointers: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>
    private let count: Int

    init(_ texts: [String]) {
        count = texts.count
        unsafe pointers = .allocate(capacity: texts.count + 1)
        for (index, text) in texts.enumerated() {
            let bytes = text.utf8CString
            let copy = UnsafeMutablePointer<CChar>.allocate(capacity: bytes.count)
            for (offset, byte) in bytes.enumerated() { unsafe (copy + offset).initialize(to: byte) }
            unsafe (pointers + index).initialize(to: copy)
        }
        unsafe (pointers + texts.count).initialize(to: nil)
    }

    deinit {
        // Every element was allocated in `init`; CChar needs no deinitialisation.
        for index in 0..<count { unsafe pointers[index]?.deallocate() }
        unsafe pointers.deallocate()
    }
}
