import ArgumentParser
import ManagerAPI

/// `holdfast vm set`.
struct VMSet: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change how a VM is protected.",
        discussion: """
            Settings: ha-restart-priority (restart, best-effort, or empty for not protected), order (the \
            restart group: 0 first, -1 last), start-delay (how long the next group waits after this VM runs), \
            on-guest-shutdown (restart or stay-off: what happens when the guest shuts itself down), \
            anti-affinity-group (VMs of one group are kept on different hosts where that is possible), \
            affinity (the preferred host, used when that does not reduce protection; empty for none), agile \
            (false for a VM that is bound to its host), memory (applies from the next start). Other settings \
            keep their values.

            Watching: ready (agent, tcp:ADDRESS:PORT or program:/PATH: later restart groups wait until it \
            passes), ready-timeout (default 5min), guest-heartbeat (restart the VM when its guest agent is silent \
            this long; default off), restart-budget (such restarts per hour; default 3), on-host-shutdown \
            (migrate, restart or wait), on-guest-storage-loss (overrides the pool's setting).

            Experimental: early-start (off or links-down). With links-down, the VM boots on another host as soon \
            as its NFS server has shut its failed host out, and gets its network when that host is certified dead. \
            For some seconds two copies then run: one without its disks, one without its network. See \
            docs/RECOVERY.md.

            EXAMPLE: holdfast vm set database ha-restart-priority=restart order=0 start-delay=30s
            EXAMPLE: holdfast vm set scratch ha-restart-priority=
            """
    )

    @Argument(help: "The VM.")
    var name: String

    @Argument(help: ArgumentHelp("One or more settings.", valueName: "key=value"))
    var settings: [VMSetting]

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var command = VMSetCommand(VMSettingsChange(name: name))
        command.by = asker.name
        for setting in settings {
            switch setting {
            case .priority(let priority):
                command.change.priority = RestartPriority(rawValue: priority.rawValue)
            case .order(let order): command.change.order = order
            case .startDelay(let delay): command.change.startDelaySeconds = delay.seconds
            case .memory(let size): command.change.memoryMiB = size.mebibytes
            case .onGuestShutdown(let rule): command.change.onGuestShutdown = rule
            case .group(let group): command.change.antiAffinityGroup = group
            case .affinity(let host): command.affinity = host
            case .agile(let isAgile): command.change.isAgile = isAgile
            case .policy(let change):
                command.change.policy = command.change.policy ?? VMPolicy()
                command.change.policy?.apply(change)
            }
        }
        try request(command)
    }
}

/// One setting of a VM: `key=value`.
enum VMSetting: ExpressibleByArgument {
    case priority(Priority)
    case order(Int)
    case startDelay(StartDelay)
    case memory(MemorySize)
    case onGuestShutdown(GuestShutdownRule)
    case group(String)
    case affinity(String)
    case agile(Bool)
    case policy(VMPolicy)

    init?(argument: String) {
        guard let mark = argument.firstIndex(of: "=") else { return nil }
        let value = String(argument[argument.index(after: mark)...])
        let setting: VMSetting? =
            switch argument[..<mark] {
            case "ha-restart-priority": Priority(argument: value).map(VMSetting.priority)
            case "order": Int(value).map(VMSetting.order)
            case "start-delay": StartDelay(argument: value).map(VMSetting.startDelay)
            case "memory": MemorySize(argument: value).map(VMSetting.memory)
            case "on-guest-shutdown": GuestShutdownRule(rawValue: value).map(VMSetting.onGuestShutdown)
            case "anti-affinity-group": .group(value)
            case "affinity": .affinity(value)
            case "agile": Bool(value).map(VMSetting.agile)
            default: VMPolicy(key: argument[..<mark], value: value).map(VMSetting.policy)
            }
        guard let setting else { return nil }
        self = setting
    }

    /// For help texts and completion.
    static var allValueStrings: [String] {
        Priority.allValueStrings.map { "ha-restart-priority=" + ($0 == "none" ? "" : $0) }
            + [
                "order=0", "start-delay=30s", "memory=4GiB", "on-guest-shutdown=stay-off",
                "anti-affinity-group=web", "affinity=", "agile=false", "ready=agent", "ready-timeout=5min",
                "guest-heartbeat=30s", "restart-budget=3", "on-host-shutdown=restart",
                "on-guest-storage-loss=wait", "early-start=links-down",
            ]
    }
}

extension VMPolicy {
    /// The change that one setting makes; nil for an unknown key or a wrong value.
    fileprivate init?(key: Substring, value: String) {
        self.init()
        let seconds = StartDelay(argument: value)?.seconds
        switch key {
        case "ready": ready = value
        case "ready-timeout": readyTimeoutSeconds = seconds
        case "guest-heartbeat": heartbeatSeconds = value == "off" ? 0 : seconds
        case "restart-budget": restartBudget = Int(value)
        case "on-host-shutdown": onHostShutdown = HostShutdown(rawValue: value)
        case "on-guest-storage-loss": storageLossSeconds = StartDelay.storageLoss(value)
        case "early-start": earlyStart = EarlyStart(rawValue: value)
        default: break
        }
        guard self != VMPolicy() else { return nil }
    }
}
