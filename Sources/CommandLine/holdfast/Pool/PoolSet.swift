import ArgumentParser
import ManagerAPI

/// `holdfast pool set`.
struct PoolSet: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change the failures to tolerate and other pool settings.",
        discussion: """
            Settings: ha-host-failures-to-tolerate (a number, or none: requests that would leave too little \
            spare capacity are refused), ha-allow-overcommit (true or false), parallel-moves (how many VMs \
            migrate at once), stop-grace (how long 'vm stop' gives a guest to shut down before it is stopped; \
            default 60s), migration-limit (when a migration is cancelled; default 10min), guest-state-directory \
            (an existing shared folder for copies of UEFI variables and TPM state), on-guest-storage-loss (how \
            long a VM stays on the only host that has lost its disks; default 60s, or wait). Other settings keep \
            their values.

            EXAMPLE: holdfast pool set ha-host-failures-to-tolerate=1
            EXAMPLE: holdfast pool set ha-allow-overcommit=true
            EXAMPLE: holdfast pool set stop-grace=10min
            """
    )

    @Argument(help: ArgumentHelp("One or more settings.", valueName: "key=value"))
    var settings: [PoolSetting]

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var requested = PoolSettingsChange()
        for setting in settings {
            switch setting {
            case .failures(let count): requested.failuresToTolerate = count
            case .overcommit(let isAllowed): requested.allowsOvercommit = isAllowed
            case .moves(let count): requested.parallelMoves = count
            case .stopGrace(let time): requested.stopGraceSeconds = time.seconds
            case .migrationLimit(let time): requested.migrationLimitSeconds = time.seconds
            case .storageLoss(let seconds): requested.storageLossSeconds = seconds
            case .stateDirectory(let path): requested.guestStateDirectory = path
            }
        }
        var command = PoolSetCommand(requested)
        command.by = asker.name
        try request(command)
    }
}

/// One setting of the pool: `key=value`.
enum PoolSetting: ExpressibleByArgument {
    case failures(Int)
    case overcommit(Bool)
    case moves(Int)
    case stopGrace(StartDelay)
    case migrationLimit(StartDelay)
    case storageLoss(Int)
    case stateDirectory(String)

    init?(argument: String) {
        guard let mark = argument.firstIndex(of: "=") else { return nil }
        let value = String(argument[argument.index(after: mark)...])
        let setting: PoolSetting? =
            switch argument[..<mark] {
            case "ha-host-failures-to-tolerate":
                value == "none" ? .failures(-1) : Int(value).flatMap { $0 >= 0 ? .failures($0) : nil }
            case "ha-allow-overcommit": Bool(value).map(PoolSetting.overcommit)
            case "parallel-moves": Int(value).map(PoolSetting.moves)
            case "stop-grace": StartDelay(argument: value).map(PoolSetting.stopGrace)
            case "migration-limit": StartDelay(argument: value).map(PoolSetting.migrationLimit)
            case "on-guest-storage-loss": StartDelay.storageLoss(value).map(PoolSetting.storageLoss)
            case "guest-state-directory": .stateDirectory(value)
            default: nil
            }
        guard let setting else { return nil }
        self = setting
    }

    static var allValueStrings: [String] {
        [
            "ha-host-failures-to-tolerate=1", "ha-allow-overcommit=true", "parallel-moves=2",
            "stop-grace=10min", "migration-limit=10min", "on-guest-storage-loss=60s",
            "guest-state-directory=/srv/state",
        ]
    }
}
