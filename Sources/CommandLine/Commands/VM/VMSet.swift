import ArgumentParser
import ManagerAPI

struct VMSet: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change how a VM is protected.",
        discussion: """
            Other settings keep their values. KEY= returns a setting to its default. 'holdfast why VM' shows them.

            \(VMSpec.help)

            EXAMPLE: holdfast vm set database ha-restart-priority=restart order=0 start-delay=30s
            EXAMPLE: holdfast vm set scratch ha-restart-priority=
            """
    )

    @Argument(help: "The VM.")
    var name: String

    @Argument(
        help: ArgumentHelp("One or more settings.", valueName: "key=value"),
        completion: .list(VMSpec.keys.map { $0 + "=" })
    )
    var settings: [Assignment]

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws { _ = try VMSpec(settings) }

    func run() throws {
        let (texts, spec) = (settings.byKey, try VMSpec(settings))
        try SettingChecks.check(texts, output)
        if texts["memory"] != nil || spec.priority == .restart,
            let fall = connection.forecast({ pool in
                for index in pool.vms.indices where pool.vms[index].id == name {
                    if spec.memoryMiB > 0 { pool.vms[index].memoryBytes = spec.memoryMiB << 20 }
                    if spec.priority == .restart {
                        pool.vms[index].haRestartPriority = spec.priority
                    }
                }
            })
        {
            output.note("with these settings, \(fall)")
        }
        try request(VMSettingsChange(name: name, settings: texts))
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
