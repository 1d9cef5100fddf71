import ArgumentParser
import ManagerAPI

struct VMSet: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change how VMs are protected.",
        usage: "holdfast vm set <name> ... <key=value> ... [<options>]",
        discussion: """
            Other settings keep their values. KEY= returns a setting to its default. 'holdfast vm show VM' lists all.

            \(VMSpec.help)

            EXAMPLE: holdfast vm set database ha-restart-priority=restart order=0 start-delay=30s
            EXAMPLE: holdfast vm set scratch1 scratch2 ha-restart-priority=
            """
    )

    @Argument(
        help: ArgumentHelp("One or more VMs, then one or more settings as key=value.", valueName: "word"),
        completion: .list(VMSpec.keys.map { $0 + "=" })
    )
    var words: [String]

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    /// The first word is a name even if it has an equals sign.
    private var names: [String] { Array(words.prefix(1)) + words.dropFirst().prefix { !$0.contains("=") } }
    private var settings: [Assignment] {
        words.dropFirst(names.count).compactMap { Assignment(argument: $0) }
    }

    func validate() throws {
        guard !settings.isEmpty, names.count + settings.count == words.count else {
            throw ValidationError("give the names of the VMs first, and then each setting as key=value")
        }
        _ = try VMSpec(settings)
    }

    func run() throws {
        let (texts, spec) = (settings.byKey, try VMSpec(settings))
        try SettingChecks.check(texts, output)
        if texts["memory"] != nil || spec.priority == .restart,
            let fall = connection.forecast({ pool in
                for index in pool.vms.indices where names.contains(pool.vms[index].id) {
                    if spec.memoryMiB > 0 { pool.vms[index].memoryBytes = spec.memoryMiB << 20 }
                    if spec.priority == .restart {
                        pool.vms[index].haRestartPriority = spec.priority
                    }
                }
            })
        {
            output.printStep("with these settings, \(fall)")
        }
        try request(forEach: names, { VMSettingsChange(name: $0, settings: texts) })
    }
}

extension VMSpec {
    /// The defaults with these settings.
    init(_ settings: [Assignment]) throws(ValidationError) {
        do throws(SettingError) {
            self = try VMSpec().applying(settings.byKey)
        } catch { throw ValidationError(error.description) }
    }
}
