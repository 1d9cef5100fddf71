import ArgumentParser
import Config
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolChange
import PoolModel

struct PoolSet: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change any setting of the pool.",
        discussion: """
            Other settings keep their values. KEY= returns a setting to its default, or removes a receiver. If \
            one value is wrong, nothing changes. 'holdfast pool get' lists all keys.

            timing.*, heartbeat.*, policy.*, fencing.*: see holdfast.toml(5). Every member tests such a change, \
            and services may restart. The command says so and asks first.

            alerts.*: see holdfast.toml(5). These keys and the following ones restart nothing. They can be \
            changed while high availability is on.

            \(RecordSettings.help)

            EXAMPLE: holdfast pool set ha-host-failures-to-tolerate=1 stop-grace=10min
            EXAMPLE: holdfast pool set timing.profile=conservative
            EXAMPLE: holdfast pool set alerts.receivers.ops.to=ops@example.org
            """
    )

    @Argument(
        help: ArgumentHelp("The settings.", valueName: "key=value"),
        completion: .list(AllSettings.keys.map { $0 + "=" })
    )
    var settings: [Assignment] = []

    @Option(
        help:
            "Replace all settings with those of a file, as 'pool get --toml' prints it; '-' for standard input.",
        completion: .file(extensions: ["toml"])
    )
    var file: String?

    @Flag(help: "Change all settings in an editor: VISUAL, EDITOR or 'editor'. Comments are not kept.")
    var edit = false

    @Flag(help: "Only show what would change. The pool is not asked whether it would accept that.")
    var dryRun = false

    @OptionGroup var waiting: Waiting
    @OptionGroup var changing: PoolChanging

    var asker: Operator { changing.asker }
    var connection: Connection { changing.connection }
    var output: Output { changing.output }

    func validate() throws {
        guard [!settings.isEmpty, file != nil, edit].count(where: { $0 }) == 1 else {
            throw ValidationError("give either KEY=VALUE, --file or --edit")
        }
    }

    func run() throws {
        let places =
            settings.isEmpty ? SettingPlace.allCases : try settings.map { try SettingPlace.require($0.key) }
        if !settings.isEmpty, !dryRun, settings.allSatisfy({ RecordSettings.keys.contains($0.key) }) {
            // These keys do not depend on others, so the master gets them as they are.
            _ = try AllSettings(record: RecordSettings()).setting(settings)
            try SettingChecks.check(settings.byKey, output)
            return try request(PoolSettingsChange(settings.byKey))
        }
        let pool = places.contains(.configuration) ? try changing.report().configuration : nil
        let record = places.contains(.record) ? try connection.ask(.manager, PoolGetCommand()) : nil
        let present = AllSettings(configuration: pool?.settings, record: record)
        if let file {
            try change(
                present,
                to: present.replaced(by: .read(TextFile.read(file), file: file), file: file),
                pool
            )
        } else if edit {
            try changeInEditor(present, pool)
        } else {
            try change(present, to: present.setting(settings), pool)
        }
    }

    private func changeInEditor(_ present: AllSettings, _ pool: PoolConfiguration?) throws(CommandFailure) {
        let file = OwnProcess.temporaryDirectory + "/holdfast-\(UUID().uuidString).toml"
        try TextFile.write(present.tree.toml, to: file)
        do throws(CommandFailure) {
            try TextFile.edit(file)
            try change(
                present,
                to: present.replaced(by: .read(TextFile.read(file), file: file), file: file),
                pool
            )
        } catch {
            throw CommandFailure(
                error.status,
                "\(error.message); your text is in \(file), for 'holdfast pool set --file'"
            )
        }
        try? SmallFile.remove(file)
    }

    private func change(_ present: AllSettings, to goal: AllSettings, _ pool: PoolConfiguration?)
        throws(CommandFailure)
    {
        let lines = goal.differences(from: present)
        guard !dryRun, !lines.isEmpty else {
            return try output.show(CommandAnswers.Differences(differences: lines)) { _ in
                lines.isEmpty ? "nothing to change" : lines.text
            }
        }
        let change = goal.recordChange(from: present)
        try SettingChecks.check((change?.settings ?? [:]).merging(settings.byKey) { $1 }, output)
        let shared = lines.filter { SettingPlace.of($0.key) == .configuration }
        guard let pool, let configuration = goal.configuration, !shared.isEmpty else {
            if settings.isEmpty { try changing.announce(lines.text + "\nNothing restarts.") }
            guard let change else { return }
            return try request(change)
        }
        try changing.announce(lines.text + "\n" + PoolChanging.effect(of: configuration, on: pool))
        if let change { try tryOut(change) }
        let epoch = try changing.make(.settings(configuration), shared.summary, basis: pool.id).configuration
            .epoch
        if let change { try complete(change, after: shared) }
        try changing.showDone(lines.summary, epoch: epoch)
    }

    /// Asks the master before the members are asked, so that a refusal of either leaves everything as it is.
    private func tryOut(_ change: PoolSettingsChange) throws(CommandFailure) {
        var dryRun = change
        dryRun.isDryRun = true
        let status = try submit(dryRun, waitingAtLeast: 15)
        guard status.state == .accepted else {
            throw CommandFailure(.timedOut, "nothing was changed: the request \(status.message)")
        }
    }

    /// Repeats the request while the managers restart for the new configuration.
    private func complete(_ change: PoolSettingsChange, after done: [SettingDifference])
        throws(CommandFailure)
    {
        var failure = CommandFailure(.timedOut, "no master has answered")
        for _ in Polling(for: .seconds(60), every: .seconds(1)) {
            do throws(CommandFailure) {
                if try submit(change, waitingAtLeast: 60).state == .accepted { return }
            } catch { failure = error }
        }
        throw CommandFailure(
            failure.status,
            "only a part is done (\(done.summary)): \(failure.message); see 'holdfast pool get', and repeat the command"
        )
    }
}
