import ArgumentParser
import ManagerAPI

/// `holdfast vm register`, with which the lab adds its processes.
struct VMRegister: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "register",
        abstract: "Add a VM to the pool and start it.",
        discussion: """
            With the process driver, a VM is a program on the host. Give the program and its arguments after \
            '--'. The program must exist at the same path on every host, and its disk must be shared.

            With the libvirt driver, use 'holdfast vm protect'. --definition is only for a VM that no \
            host has yet.

            EXAMPLES:
              holdfast vm register database --memory 4GiB --ha-restart-priority restart -- /usr/bin/db /srv/db
              holdfast vm register web --ha-restart-priority restart --definition web.xml
            """,
        shouldDisplay: false
    )

    @Argument(help: "The VM's name, unique in the pool.")
    var name: String

    @Option(
        help: ArgumentHelp(
            "The VM's memory, such as 512MiB or 4GiB. (default: from the domain XML)",
            valueName: "size"
        )
    )
    var memory: String?

    @Option(
        help: "What happens when its host is lost: restart, best-effort or none. (default: none)",
        completion: .list(["restart", "best-effort", "none"])
    )
    var haRestartPriority: String?

    @Option(parsing: .unconditional, help: "Its group in a restart: 0 first, -1 last. (default: 0)")
    var order: String?

    @Option(help: ArgumentHelp("Delay before the next restart group starts: 30s, 2min.", valueName: "delay"))
    var startDelay: String?

    @Option(
        help: ArgumentHelp("Any setting of 'holdfast vm set'; repeat it.", valueName: "key=value"),
        completion: .list(VMSpec.keys.map { $0 + "=" })
    )
    var set: [Assignment] = []

    @Option(help: "The host to start it on. (default: the host with the most free memory)")
    var host: String?

    @Option(
        help: ArgumentHelp(
            "A file with the driver's own definition, instead of a program; '-' for standard input.",
            valueName: "file"
        ),
        completion: .file()
    )
    var definition: String?

    @Flag(inversion: .prefixedNo, help: "Start it at once.")
    var start = true

    @Argument(
        parsing: .postTerminator,
        help: ArgumentHelp("The program and its arguments.", valueName: "program")
    )
    var program: [String] = []

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    private var settings: [Assignment] {
        let options = [
            "memory": memory, "ha-restart-priority": haRestartPriority, "order": order,
            "start-delay": startDelay,
        ]
        return options.compactMap { key, value in value.map { Assignment(key, $0) } } + set
    }

    func validate() throws {
        let spec = try VMSpec(settings)
        guard program.isEmpty != (definition == nil) else {
            throw ValidationError("give either a program after '--' or --definition FILE")
        }
        guard program.isEmpty || spec.memoryMiB > 0 else {
            throw ValidationError("--memory is missing: it is required when the VM is a program")
        }
    }

    func run() throws {
        // The process driver's definition.
        var text = try Output.json(["command": program], isOneLine: true)
        if let definition { text = try TextFile.read(definition) }
        var registration = Registration(name: name, spec: try VMSpec(settings), definition: text)
        registration.host = try connection.row(host)
        registration.isStarted = start
        try request(registration)
        if definition != nil { try showObstacles(of: name) }
    }
}
