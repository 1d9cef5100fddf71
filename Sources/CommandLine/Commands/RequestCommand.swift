import ArgumentParser
import DaemonAPI
import ManagerAPI
import PoolModel

/// A command that hands a `Request` to this host's manager.
protocol RequestCommand: ParsableCommand {
    var asker: Operator { get }
    var waiting: Waiting { get }
    var connection: Connection { get }
    var output: Output { get }
}

/// How long to wait for the master.
struct Waiting: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Seconds to wait for the master; 0 submits the request and returns.",
            valueName: "seconds"
        )
    )
    var wait = 15.0

    func validate() throws {
        guard wait >= 0, wait <= 3600 else {
            throw ValidationError("--wait \(wait) is not between 0 and 3600 seconds")
        }
    }
}

extension RequestCommand {
    /// Returns the request's status once it is answered, or after `--wait`, but at least `seconds`.
    func submit(_ request: some Request, waitingAtLeast seconds: Double = 0) throws(CommandFailure)
        -> RequestStatus
    {
        try connection.submit(request, by: asker.name, wait: max(waiting.wait, seconds))
    }

    /// Submits the request, and prints the master's answer.
    func request(_ request: some Request) throws(CommandFailure) { try conclude(submit(request)) }

    /// Has the master run the sequence, and follows it to its end.
    func run(_ sequence: SequenceRequest, advice: String) throws(CommandFailure) {
        let status = try submit(sequence, waitingAtLeast: 15)
        try status.requireAnswer()
        output.printStep(status.message)
        try connection.showProgress(
            sequence,
            for: .seconds(86_400),
            output,
            advice: "the pool goes on; \(advice)"
        )
    }

    /// Prints the request's status, and fails if it is still pending after the wait.
    func conclude(_ status: RequestStatus, label: String = "") throws(CommandFailure) {
        var shown = status
        shown.message = label + status.message
        try output.show(shown) { _ in shown.message }
        if waiting.wait > 0 { try status.requireAnswer() }
    }
}

extension RequestStatus {
    func requireAnswer() throws(CommandFailure) {
        guard state == .pending else { return }
        throw CommandFailure(
            .timedOut,
            "the request still \(message). It will run once a master is available."
                + " 'holdfast status' shows the master, and 'holdfast vm list' shows the result"
        )
    }
}

extension Connection {
    /// A request that stalls for this long is no longer followed.
    private static let stallLimit = TimeSpan.seconds(30)

    /// The name and the row of a host, or else of this host.
    func host(_ name: String?) throws(CommandFailure) -> HostRowCommand.Reply {
        try ask(.manager, HostRowCommand(host: name))
    }

    /// The row for a request; nil for no host.
    func row(_ name: String?) throws(CommandFailure) -> Int? { name == nil ? nil : try host(name).row }

    /// Returns the request's status once it is answered, or after `wait` seconds.
    func submit(_ request: some Request, by name: String?, wait: Double) throws(CommandFailure)
        -> RequestStatus
    {
        try answer(to: ask(.manager, SubmitCommand(request, by: name)), wait: wait)
    }

    /// Has the history record a command to a daemon, which logs it too.
    ///
    /// Errors are ignored: such a command must work without a manager, a master or a statefile.
    func record(_ command: String, by name: String?, wait: Double = 0) {
        var brief = self
        brief.timeout = min(timeout, 1)
        _ = try? brief.submit(HistoryRequest(command), by: name, wait: wait)
    }

    func answer(to submitted: RequestStatus, wait: Double) throws(CommandFailure) -> RequestStatus {
        var status = submitted
        let client = client(of: .manager)
        for _ in Polling(for: .seconds(wait), every: .milliseconds(100)) {
            status = try client.ask(.manager, RequestStatusCommand(id: status.id))
            if status.state != .pending { break }
        }
        return status
    }

    /// Asks one host through the pool record, and throws unless it has done what `request` says.
    func ask(_ host: String, _ request: some Request, by name: String?, wait: Double = 70)
        throws(CommandFailure)
        -> HostAnswer
    {
        guard let answer = try submit(request, by: name, wait: wait).answers?[host] else {
            throw CommandFailure(
                .timedOut,
                "the manager of \(host) has not answered. Hosts reach each other through the statefile, and"
                    + " \(host) may be off or without it; see 'holdfast why \(host)', or run the command there"
            )
        }
        guard answer.isAccepted else {
            throw CommandFailure(.refused, "\(host): \(answer.text)", code: answer.code)
        }
        return answer
    }

    /// Shows the progress of an accepted request until it is done; `advice` ends the message of a timeout.
    ///
    /// The manager may restart meanwhile.
    func showProgress(
        _ request: some Request,
        for limit: TimeSpan,
        _ output: Output,
        label: String = "",
        advice: String,
        until isEnough: (RequestProgress) -> Bool = { _ in false }
    )
        throws(CommandFailure)
    {
        var bar = ProgressBar(output)
        var progress = RequestProgress(.stalled, "this host's manager does not answer")
        var workedAt = TimeSpan.zero
        for elapsed in Polling(for: limit, every: .milliseconds(300)) {
            if let fresh = try? ask(.manager, ProgressCommand(request)) {
                progress = fresh
                guard progress.state != .failed else { throw CommandFailure(.refused, progress.message) }
                let parts = ProgressBar.bar(progress.doneCount, of: progress.partCount) + "  "
                bar.show((progress.partCount > 0 ? parts : "") + label + progress.message)
                if progress.state == .done || isEnough(progress) { return }
                if progress.state == .working { workedAt = elapsed }
            }
            if elapsed - workedAt > Connection.stallLimit { break }
        }
        throw CommandFailure(.timedOut, "\(progress.message); \(advice)")
    }
}
