import LabPlatform

/// A bench process (hardware, disk) seen from the supervisor.
final class BenchProcess {
    let pid: Int32
    let name: String
    private let input: LabDescriptor
    private let output: LineConnection
    private var events: [String] = []

    /// Starts `holdfast-lab-host ROLE ...` and waits until it serves.
    init(_ name: String, program: String, arguments: [String], cgroup: String?, log: String) throws(LabError)
    {
        self.name = name
        let into = try LabDescriptor.pipe()
        let from = try LabDescriptor.pipe()
        var start = ProgramStart(program, arguments)
        start.cgroupProcesses = cgroup.map { $0 + "/cgroup.procs" }
        start.hasOwnSession = true
        let errors = try LabDescriptor(path: log, flags: OpenFlags.appendToLog)
        pid = try Processes.start(start, input: into.reading, output: from.writing, errors: errors)
        into.reading.close()
        from.writing.close()
        input = into.writing
        output = LineConnection(from.reading)
        guard let first = output.receiveLine(milliseconds: 10_000), first == "event ready" else {
            let words = FileTree.text(log)?.split(separator: "\n").last.map(String.init) ?? "no output"
            throw LabError("\(name) did not come up: \(words)")
        }
    }

    /// The descriptor to poll.
    var number: Int32 { output.number }

    /// Sends a command and returns the answer; nil if the process is gone or does not answer within 5 s.
    func command(_ line: String) -> String? {
        guard input.write(text: line + "\n") else { return nil }
        let deadline = LabClock.now + 5 * LabClock.second
        while LabClock.now < deadline {
            let left = Int((deadline - LabClock.now) / LabClock.millisecond)
            guard let answer = output.receiveLine(milliseconds: left) else { return nil }
            if answer.hasPrefix("done ") { return String(answer.dropFirst(5)) }
            handle(answer)
        }
        return nil
    }

    private func handle(_ line: String) {
        if line.hasPrefix("event ") { events.append(String(line.dropFirst(6))) }
    }

    /// The events since the last call.
    func consumeEvents() -> [String] {
        while !output.isClosed, !LabPoller.readable([number], milliseconds: 0).isEmpty {
            for line in output.receive() { handle(line) }
        }
        defer { events = [] }
        return events
    }

    /// Closes the process's input, which makes the process unmount and exit.
    func finish() {
        input.close()
    }
}
