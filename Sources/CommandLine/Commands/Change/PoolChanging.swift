import ArgumentParser
import Config
import LinuxPlatform
import ManagerAPI
import PoolChange
import PoolModel

/// The options and the course of every command that changes the pool configuration.
struct PoolChanging: ParsableArguments {
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    struct Outcome: Codable {
        var change: String
        var configurationEpoch: Int
    }

    /// How long a command follows its change.
    private static let timeout = TimeSpan.seconds(1800)

    func report() throws(CommandFailure) -> ConfigurationReport {
        try connection.ask(.daemon, ConfigurationCommand())
    }

    /// Says what a change does, and asks unless --yes was given.
    func announce(_ text: String) throws(CommandFailure) {
        if confirmation.yes, !output.json { print(text) }
        try confirmation.ask(text)
    }

    /// Replaces the settings of `present`.
    func change(_ present: PoolConfiguration, to settings: PoolSettings) throws(CommandFailure) {
        let lines = settings.differences(from: present.settings)
        guard !lines.isEmpty else {
            return try output.show(Outcome(change: "", configurationEpoch: present.epoch)) { _ in
                "nothing to change"
            }
        }
        try announce(lines.text + "\n" + PoolChanging.effect(of: settings, on: present))
        try finish(.settings(settings), lines.summary, basis: present.id)
    }

    /// What a change of the settings means for protection.
    static func effect(of settings: PoolSettings, on present: PoolConfiguration) -> String {
        let former = present.settings
        let isSameLinks =
            former.networks.map { [$0.name, $0.pingTarget] }
            == settings.networks.map { [$0.name, $0.pingTarget] }
        let isSameTimes = former.choice == settings.choice && former.majorityLease == settings.majorityLease
        guard !isSameTimes || former.other != settings.other || !isSameLinks else {
            return
                "Every member tests this first. Protection does not change. A daemon restarts only if its ports"
                + " change or it has a ping target."
        }
        return
            "Every member tests this first. Then the daemons that need it restart, one host after the other;"
            + " for new times, at least twice. VMs keep running and watchdogs stay armed. A restart takes"
            + " about a second, and delays a recovery that begins just then by a few seconds."
    }

    /// Makes the change and prints the outcome.
    func finish(_ request: PoolChangeKind, _ text: String, basis: UInt32? = nil) throws(CommandFailure) {
        try showDone(text, epoch: make(request, text, basis: basis).configuration.epoch)
    }

    func showDone(_ text: String, epoch: Int) throws(CommandFailure) {
        try output.show(Outcome(change: text, configurationEpoch: epoch)) { _ in
            "done: \(text); the configuration epoch is \(epoch)"
        }
    }

    /// Hands the change to the daemon, and follows it until every member has it in force.
    ///
    /// While a member misses a portal, and so must not restart, it asks again and again.
    func make(_ requested: PoolChangeKind, _ text: String, basis: UInt32? = nil) throws(CommandFailure)
        -> ConfigurationReport
    {
        func ask() throws(CommandFailure) -> ChangeRequest {
            let request = ChangeRequest(requested, by: asker, text: text)
            _ = try connection.ask(.daemon, ChangeCommand(request, basis: basis))
            return request
        }
        var request = try ask()
        var isHeldBack = false
        let clock = BootClock()
        let deadline = clock.now() + PoolChanging.timeout
        var progress = ProgressBar(output)
        var lastSign = clock.now()
        // Tolerate 30 s without an answer, because the daemon may restart meanwhile.
        while clock.now() < deadline, clock.now() - lastSign < .seconds(30) {
            clock.sleep(until: clock.now() + .milliseconds(100))
            guard let report = try? report() else { continue }
            let history = report.configuration.history
            if let entry = history.first(where: { $0.ticket == request.ticket }) {
                let isOver =
                    entry != history.last || report.configuration.work == nil && report.waitingFor.isEmpty
                if isOver, let reason = entry.takenBack {
                    throw CommandFailure(
                        .refused,
                        "the change was taken back, because \(reason); see 'holdfast status' there"
                    )
                }
                if isOver { return report }
                let step =
                    entry.takenBack == nil
                    ? "step \(report.configuration.epoch - entry.epoch + 1)" : "taking it back"
                let names = report.waitingFor.joined(separator: ", ")
                if !names.isEmpty { progress.show("\(step): waiting for \(names)") }
            } else if let reason = report.refusals[request.ticket] {
                let again = clock.now() + .seconds(3)
                guard report.temporaryRefusals?.contains(request.ticket) == true,
                    again + .seconds(30) < deadline
                else {
                    throw CommandFailure(.refused, "nothing was changed: \(reason)")
                }
                progress.show("the change has not begun, and waits: \(reason)")
                clock.sleep(until: again)
                request = try ask()
                isHeldBack = true
            } else if report.openTickets.contains(request.ticket) {
                if !isHeldBack { progress.show("asking the members") }
            } else {
                continue
            }
            lastSign = clock.now()
        }
        throw CommandFailure(
            .timedOut,
            "this host no longer knows what becomes of the change. The pool finishes it or takes it back by itself;"
                + " 'holdfast history' on a member shows which"
        )
    }
}

extension ChangeRequest {
    init(_ request: PoolChangeKind, by asker: Operator, text: String) {
        let ticket = String(UInt64.random(in: .min ... .max), radix: 16)
        self.init(
            request,
            ticket: ticket,
            by: asker.name ?? "",
            text: String(text.prefix(200))
        )
    }
}

/// A setting that differs between two states.
struct SettingDifference: Codable, Equatable {
    var key: String
    /// The values; nil where the key is not set.
    var before: String?
    var after: String?

    var line: String { "\(key): \(before ?? "not set") -> \(after ?? "not set")" }

    static func list(from before: [String: String], to after: [String: String]) -> [SettingDifference] {
        Set(before.keys).union(after.keys).sorted().filter { before[$0] != after[$0] }.map {
            SettingDifference(key: $0, before: before[$0], after: after[$0])
        }
    }
}

extension [SettingDifference] {
    var text: String { map(\.line).joined(separator: "\n") }

    /// A line for the pool's history, without alert values, because a receiver's address may be a secret.
    var summary: String {
        "set " + prefix(3).map { $0.key.hasPrefix("alerts.") ? $0.key : $0.line }.joined(separator: ", ")
            + (count > 3 ? " and more" : "")
    }
}

extension PoolSettings {
    /// Reads the settings from an operator's text.
    static func read(_ toml: String, file: String) throws(CommandFailure) -> PoolSettings {
        do throws(ConfigError) { return try PoolSettings(toml: toml, file: file) } catch {
            throw CommandFailure(.badData, "\(error)\nnothing was changed")
        }
    }

    var tree: ConfigTree { (try? ConfigTree(toml: toml, file: "")) ?? ConfigTree() }

    /// Returns a copy of the settings with other values.
    func setting(_ assignments: [Assignment]) throws(CommandFailure) -> PoolSettings {
        var tree = tree
        for one in assignments { tree.set(one.key, to: one.value) }
        return try PoolSettings.read(tree.toml, file: "the pool configuration")
    }

    func differences(from former: PoolSettings) -> [SettingDifference] {
        SettingDifference.list(from: former.tree.flat, to: tree.flat)
    }
}
