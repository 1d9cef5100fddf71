import CLab
import Glibc

/// How a program is started.
package struct ProgramStart: Sendable {
    /// The program, absolute.
    package var path: String
    /// The program's arguments, without its own name.
    package var arguments: [String]
    /// The program's whole environment, `NAME=value`; nil for this process's own.
    package var environment: [String]?
    /// The cgroup.procs file that it enters before it runs.
    package var cgroupProcesses: String?
    /// The program's working directory.
    package var directory: String?
    /// A session of its own: signals from the terminal do not reach it.
    package var hasOwnSession = false
    /// The program ends when the thread that started it ends.
    package var diesWithParent = true

    package init(_ path: String, _ arguments: [String]) {
        self.path = path
        self.arguments = arguments
    }
}

/// How a process ended.
package enum ProcessEnd: Equatable, Sendable {
    /// The process returned this exit status.
    case exited(Int32)
    /// This signal ended it.
    case signalled(Int32)

    /// Decodes what wait(2) gives.
    package init(status: Int32) {
        self = status & 0x7f == 0 ? .exited((status >> 8) & 0xff) : .signalled(status & 0x7f)
    }
}

/// Starting, finding and ending processes.
package enum Processes {
    /// Starts a program and returns its pid.
    ///
    /// The descriptors become its standard input, output and error. nil means /dev/null.
    package static func start(
        _ start: ProgramStart,
        input: LabDescriptor? = nil,
        output: LabDescriptor? = nil,
        errors: LabDescriptor? = nil
    ) throws(LabError) -> Int32 {
        let environment = start.environment ?? ownEnvironment
        var options = unsafe clab_spawn()
        unsafe options.input = input?.number ?? -1
        unsafe options.output = output?.number ?? -1
        unsafe options.error = errors?.number ?? -1
        unsafe options.new_session = start.hasOwnSession
        unsafe options.die_with_parent = start.diesWithParent
        // SAFETY: every text is copied to memory that is freed only after clab_spawn returned; both lists end
        // with nil; the child runs on its own copy of the memory.
        let texts = unsafe ([start.path] + start.arguments).map { unsafe strdup($0) }
        let variables = unsafe environment.map { unsafe strdup($0) }
        let extra = unsafe [start.path, start.cgroupProcesses, start.directory].map { text in
            unsafe text.flatMap { unsafe strdup($0) }
        }
        defer { unsafe (texts + variables + extra).forEach { unsafe free($0) } }
        let argumentList = unsafe texts.map { unsafe UnsafePointer($0) } + [nil]
        let variableList = unsafe variables.map { unsafe UnsafePointer($0) } + [nil]
        unsafe options.path = unsafe UnsafePointer(extra[0])
        unsafe options.cgroup_procs = unsafe UnsafePointer(extra[1])
        unsafe options.directory = unsafe UnsafePointer(extra[2])
        let pid = unsafe argumentList.withUnsafeBufferPointer { arguments in
            unsafe variableList.withUnsafeBufferPointer { variables in
                unsafe options.arguments = arguments.baseAddress
                unsafe options.environment = variables.baseAddress
                return unsafe clab_spawn(&options)
            }
        }
        guard pid > 0 else { throw LabError("start \(start.path)", errorNumber: pid) }
        return pid
    }

    /// This process's environment, `NAME=value`.
    package static var ownEnvironment: [String] {
        FileTree.text("/proc/self/environ")?.split(separator: "\0").map(String.init) ?? []
    }

    /// One variable of this process's environment.
    package static func variable(_ name: String) -> String? {
        ownEnvironment.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }

    /// Ends this process.
    package static func exit(_ status: Int32) -> Never { Glibc.exit(status) }

    /// Runs a program and returns its combined output and errors.
    ///
    /// If the program fails, the thrown error contains them.
    @discardableResult
    package static func run(_ path: String, _ arguments: [String], input: String = "") throws(LabError)
        -> String
    {
        let (end, output) = try outcome(ProgramStart(path, arguments), input: input)
        guard end == .exited(0) else {
            let shown = ([path] + arguments).joined(separator: " ")
            throw LabError(
                "'\(shown)' ended with \(end): \(output)\(input.isEmpty ? "" : "\ninput was:\n\(input)")"
            )
        }
        return output
    }

    /// Runs a program and returns its exit status and its combined output and errors.
    ///
    /// The input must fit into a pipe (64 KiB).
    package static func outcome(_ start: ProgramStart, input: String = "") throws(LabError) -> (
        ProcessEnd, String
    ) {
        precondition(input.utf8.count < 60_000, "the input of a short command fits into a pipe")
        let into = try LabDescriptor.pipe()
        let from = try LabDescriptor.pipe()
        into.writing.write(text: input)
        let pid = try Processes.start(start, input: into.reading, output: from.writing, errors: from.writing)
        into.writing.close()
        from.writing.close()
        var bytes: [UInt8] = []
        while let more = from.reading.read(), !more.isEmpty { bytes += more }
        return (waitForEnd(of: pid), String(decoding: bytes, as: UTF8.self))
    }

    /// Waits until a child ends.
    package static func waitForEnd(of pid: Int32) -> ProcessEnd {
        var status: Int32 = 0
        // SAFETY: waitpid(2) fills the int that is passed during the call.
        while unsafe waitpid(pid, &status, 0) < 0, errno == EINTR {}
        return ProcessEnd(status: status)
    }

    /// How this child ended, if it did.
    package static func endIfOver(_ pid: Int32) -> ProcessEnd? {
        var status: Int32 = 0
        // SAFETY: waitpid(2) fills the int that is passed during the call.
        return unsafe waitpid(pid, &status, WNOHANG) == pid ? ProcessEnd(status: status) : nil
    }

    /// The next child that ended, if one did.
    package static func reap() -> (pid: Int32, end: ProcessEnd)? {
        var status: Int32 = 0
        // SAFETY: the int is filled during the call.
        let pid = unsafe clab_reap(&status)
        return pid > 0 ? (pid, ProcessEnd(status: status)) : nil
    }

    /// Sends a signal; returns zero or the error number.
    ///
    /// Refuses everything but a single process above 1.
    @discardableResult
    package static func signal(_ pid: Int32, _ number: Int32) -> Int32 {
        precondition(pid > 1, "the lab signals single processes only")
        return kill(pid, number) == 0 ? 0 : errno
    }

    /// SIGKILL to one process.
    @discardableResult
    package static func end(_ pid: Int32) -> Int32 { signal(pid, SIGKILL) }

    /// SIGTERM to one process.
    @discardableResult
    package static func askToEnd(_ pid: Int32) -> Int32 { signal(pid, SIGTERM) }

    package static var ownPid: Int32 { getpid() }

    package static var isRoot: Bool { geteuid() == 0 }

    /// When a process started, in clock ticks since boot; nil if there is no such process.
    ///
    /// Together with the pid, this identifies a process uniquely.
    package static func startTicks(_ pid: Int32) -> UInt64? {
        guard let line = FileTree.text("/proc/\(pid)/stat"), let close = line.lastIndex(of: ")") else {
            return nil
        }
        let fields = line[close...].dropFirst(2).split(separator: " ")
        return fields.count > 19 ? UInt64(fields[19]) : nil
    }

    /// The name under which a process was started, without directories; nil when there is no such process.
    package static func programName(_ pid: Int32) -> String? {
        guard let line = FileTree.text("/proc/\(pid)/cmdline"), let first = line.split(separator: "\0").first
        else {
            return nil
        }
        return first.split(separator: "/").last.map(String.init)
    }
}
