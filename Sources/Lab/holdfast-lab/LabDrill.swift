import Control
import DaemonAPI
import LabPlatform
import LabWorld
import ManagerAPI

/// Drives a running lab, watches it and reports each step.
///
/// The demo and the storm are built on it.
final class LabDrill {
    let session: LabSession
    let watch: LabPoolWatch
    let timeline: Timeline
    private let interrupt: Interrupt
    private let checker: Checker
    /// The failures so far.
    ///
    /// `BadEnd` chooses the exit status.
    private(set) var failures: [String] = []
    /// The checker found a VM with two writers, or has no verdict.
    private(set) var isInDoubt = false
    /// Whether it is a failure that no guest has written to the lab's disks.
    var expectsWrites: Bool

    init(_ session: LabSession, interrupt: Interrupt, style: Timeline.Style) {
        self.session = session
        self.interrupt = interrupt
        expectsWrites = !session.plan.guests.isEmpty
        watch = LabPoolWatch(session)
        checker = Checker(directory: session.plan.directory)
        timeline = Timeline(style: style)
    }

    var plan: LabPlan { session.plan }

    /// The timeout for steps that have no guaranteed duration.
    ///
    /// A busy machine may need much of it.
    static let timeoutSeconds = 300.0

    /// Polls the pool, prints new events and sleeps briefly.
    func step() throws(LabError) {
        try interrupt.check()
        try watch.look()
        timeline.take(watch.takeNews())
        LabPoller.wait(for: 60)
    }

    /// Polls until the condition holds; returns false on timeout.
    func wait(seconds: Double, until isSo: () -> Bool) throws(LabError) -> Bool {
        let deadline = LabClock.now + Int64(seconds * 1e9)
        while true {
            try step()
            if isSo() { return true }
            if LabClock.now >= deadline { return false }
        }
    }

    /// Polls for the given time.
    func watch(seconds: Double) throws(LabError) {
        _ = try wait(seconds: seconds) { false }
    }

    /// Prints the result of a check and records a failure.
    @discardableResult
    func expect(_ isSo: Bool, _ sentence: String, else problem: String = "") -> Bool {
        if isSo {
            timeline.note("✓", sentence)
        } else {
            let text = "FAILED: \(sentence)" + (problem.isEmpty ? "" : " — \(problem)")
            timeline.note("✗", text)
            failures.append(text)
        }
        return isSo
    }

    /// Waits until the pool is healthy; returns false on timeout.
    func waitUntilWhole(seconds: Double, vms: [GuestPlan]) throws(LabError) -> Bool {
        var calm: Int64?
        return try wait(seconds: seconds) {
            guard watch.obstacles(vms: vms).isEmpty else {
                calm = nil
                return false
            }
            // The pool must stay healthy for half a second, to rule out a moment between two views.
            if let since = calm { return LabClock.now - since > 500 * LabClock.millisecond }
            calm = LabClock.now
            return false
        }
    }

    /// Waits for the first view, then registers and starts the VMs.
    func form(home: [String: String]) throws(LabError) {
        timeline.reported = [.decision, .master, .running]
        let isFormed = try waitUntilWhole(seconds: LabDrill.timeoutSeconds, vms: [])
        guard isFormed else {
            throw LabError(
                "the pool did not form within \(Timeline.short(LabDrill.timeoutSeconds)): "
                    + "\(watch.obstacles(vms: []).joined(separator: "; "))"
            )
        }
        for guest in plan.guests { try register(guest, host: home[guest.name]) }
        let isRunning = try waitUntilWhole(seconds: LabDrill.timeoutSeconds, vms: plan.guests)
        guard isRunning else {
            throw LabError(
                "the VMs did not start: "
                    + "\(watch.obstacles(vms: plan.guests).joined(separator: "; "))"
            )
        }
        timeline.flush()
    }

    private func register(_ guest: GuestPlan, host: String?) throws(LabError) {
        var spec = VMSpec()
        (spec.memoryMiB, spec.order) = (guest.memoryMebibytes, guest.order)
        spec.priority = RestartPriority(rawValue: guest.restartPriority) ?? .unprotected
        struct Program: Encodable {
            let command: [String]
            let passesGate: Bool?
        }
        let program = [plan.binaries + "/holdfast-lab-guest", "{guest}", plan.directory + "/{host}"]
        let definition =
            plan.driver == .libvirt
            ? plan.libvirtGuests.first { $0.name == guest.name }?.definition
            : (try? Program(command: program, passesGate: plan.usesGate == true ? true : nil).jsonBytes()).map
            { String(decoding: $0, as: UTF8.self) }
        var command = Registration(name: guest.name, spec: spec, definition: definition ?? "")
        command.host = host.flatMap(row)
        do {
            try request(command)
        } catch {
            // On a busy machine, the reply to a successful request may be lost.
            let isKnown = try wait(seconds: 2) {
                watch.actingMaster?.vms?.vms.contains { $0.name == guest.name } ?? false
            }
            guard isKnown else { throw error }
        }
    }

    /// The lab's hosts keep their rows.
    func row(of host: String) -> Int? { Int(host.dropFirst("lab".count)).map { $0 - 1 } }

    /// Sends a request to the master's manager and retries until it is accepted.
    func request(_ request: some Request) throws(LabError) {
        var last = "there is no acting master"
        for _ in 0..<60 {
            // A new master acts only once the old one is certified dead.
            _ = try wait(seconds: 90) { watch.actingMaster != nil }
            guard let master = watch.actingMaster else { break }
            do {
                var status = try master.ask(SubmitCommand(request, by: "holdfast-lab"))
                for _ in 0..<60 where status.state == .pending {
                    try step()
                    status = try master.ask(RequestStatusCommand(id: status.id))
                }
                if status.state == .accepted { return }
                last = status.message
            } catch {
                last = "\(error)"
            }
            try watch(seconds: 0.3)
        }
        throw LabError("\(type(of: request)) was not carried out: \(last)")
    }

    /// Stops a VM and starts it on another host, because the process driver cannot migrate.
    func move(_ vm: String, to host: String) throws(LabError) {
        guard watch.running[vm] != host else { return }
        try request(StopRequest(name: vm))
        _ = try wait(seconds: plan.guestSeconds + 20) {
            watch.actingMaster?.vms?.vms.first { $0.name == vm }?.state == "off"
        }
        try request(StartRequest(name: vm, host: row(of: host)))
        guard try wait(seconds: plan.guestSeconds + 20, until: { watch.running[vm] == host }) else {
            throw LabError("\(vm) did not move to \(host) for the next scenario")
        }
    }

    /// Runs `body` and then the checker, even if `body` fails.
    ///
    /// An error means a timeout, which may be retried. It must not hide that a VM ran twice earlier.
    func judged(_ body: () throws(LabError) -> Void) throws(LabError) {
        do {
            try body()
        } catch {
            if error.description == Interrupt.sentence { throw error }
            fail("\(error)")
        }
        guard !isInDoubt else { return }
        do {
            judge(try wholeReading(), says: false)
        } catch {
            isInDoubt = true
            fail("the checker gives no verdict: \(error)")
        }
    }

    /// Checks the writes since the last call and returns the verdict.
    func askChecker(says: Bool = true) -> CheckReport {
        let report = checker.report()
        judge(report, says: says)
        return report
    }

    /// Gets the final verdict from a separate process that reads all writes from the beginning.
    private func wholeReading() throws(LabError) -> CheckReport {
        guard let program = FileTree.link("/proc/self/exe") else {
            throw LabError("cannot read /proc/self/exe")
        }
        let start = ProgramStart(program, ["check", "--json", "--directory", plan.directory])
        let (_, output) = try Processes.outcome(start)
        return try LabJSON.decode(CheckReport.self, from: output)
    }

    private func judge(_ report: CheckReport, says: Bool) {
        if report.isInDoubt { isInDoubt = true }
        if says {
            let runs = report.runs.count
            expect(
                report.isClean,
                "checker: \(report.writeCount) disk writes in \(runs) VM runs, never two writers on one disk",
                else: report.findings.map(\.sentence).joined(separator: "; ")
            )
        } else if report.isInDoubt || (!report.isClean && expectsWrites) {
            failures += report.findings.map(\.sentence)
            if report.findings.isEmpty {
                failures.append("the checker had nothing to check, or could not read its logs")
            }
        }
    }

    /// Records a failure that does not come from `expect`.
    func fail(_ sentence: String) {
        timeline.note("✗", sentence)
        failures.append(sentence)
    }
}

/// Handles Ctrl-C and SIGTERM between steps, so that the lab is always removed.
final class Interrupt {
    private let signals: Signals

    init() throws(LabError) {
        signals = try Signals()
    }

    func check() throws(LabError) {
        while let signal = signals.next() {
            if signal == .stop { throw LabError(Interrupt.sentence) }
        }
    }

    static let sentence = "interrupted"
}
