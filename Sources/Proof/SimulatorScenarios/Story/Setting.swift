import LivesetEngine
import PoolModel
import Simulator

/// One scenario line that configures the world or its hosts.
package struct Setting: Equatable, Sendable {
    /// The setting's index in `Setting.table`.
    let kind: Int
    let fields: [Field]

    /// Whether both settings are of the same kind and do not apply to different hosts.
    func contradicts(_ other: Setting) -> Bool {
        guard kind == other.kind else { return false }
        guard case .hosts(let hosts)? = fields.first, case .hosts(let others)? = other.fields.first else {
            return true
        }
        return !hosts.intersection(others).isEmpty
    }

    func apply(to settings: inout WorldSettings) {
        Setting.table[kind].world?(&settings, Fields(fields))
    }

    func apply(to settings: inout EngineSettings) {
        Setting.table[kind].host?(&settings, Fields(fields))
    }

    /// Changes a world that runs.
    func change(_ world: World) {
        var settings = world.settings
        apply(to: &settings)
        world.changeStorage { $0 = settings.storage }
        world.changeNetwork { $0 = settings.network }
    }

    /// A kind of setting, with its syntax and its effect.
    struct Kind: Sendable {
        let template: String
        /// Whether the setting can change during a run, because neither hosts nor the world's setup depend on
        /// it.
        var isChangeable = false
        /// Whether an operator can change it in a host's configuration.
        var isPolicy = false
        var world: (@Sendable (inout WorldSettings, Fields) -> Void)?
        var host: (@Sendable (inout EngineSettings, Fields) -> Void)?
    }

    /// Creates the setting for `template` with these values; an unknown template is a bug.
    static func make(_ template: String, _ fields: Field...) -> Setting {
        guard let kind = table.firstIndex(where: { $0.template == template }) else {
            preconditionFailure("a setting is one of the table: \(template)")
        }
        return Setting(kind: kind, fields: fields)
    }

    /// How much hosts count in partitions and elections.
    static func weight(of hosts: HostSet, _ weight: UInt64) -> Setting {
        make("weight of {hosts} {number65535}", .hosts(hosts), .number(weight))
    }

    static let messages = Sentences<Setting>(table.indices.map(message))

    /// The sentences for settings that can change during a run.
    static let changeable = table.indices.filter { table[$0].isChangeable }.map(message)

    /// The sentences for settings in a host's configuration, except the weight.
    static let ofConfigurations = table.indices.filter { table[$0].isPolicy }.map(message)

    private static func message(_ kind: Int) -> Sentence<Setting> {
        Sentence(
            table[kind].template,
            read: { Setting(kind: kind, fields: $0.values) },
            write: { $0.kind == kind ? $0.fields : nil }
        )
    }

    static let table: [Kind] = storage + network + hosts + policies

    private static func world(
        _ template: String,
        _ apply: @escaping @Sendable (inout WorldSettings, Fields) -> Void
    ) -> Kind { Kind(template: template, world: apply) }

    /// Like `world`, for a setting that can change during a run.
    private static func changing(
        _ template: String,
        _ apply: @escaping @Sendable (inout WorldSettings, Fields) -> Void
    ) -> Kind { Kind(template: template, isChangeable: true, world: apply) }

    private static func host(
        _ template: String,
        _ apply: @escaping @Sendable (inout EngineSettings, Fields) -> Void
    ) -> Kind { Kind(template: template, host: apply) }

    /// Like `host`, for a setting in a host's configuration.
    private static func policy(
        _ template: String,
        _ apply: @escaping @Sendable (inout EngineSettings, Fields) -> Void
    ) -> Kind { Kind(template: template, isPolicy: true, host: apply) }

    /// A range whose ends may be given in either order.
    private static func range(_ fields: Fields) -> ClosedRange<TimeSpan> {
        min(fields.span(0), fields.span(1))...max(fields.span(0), fields.span(1))
    }

    private static let storage: [Kind] = [
        changing("storage-latency {span} to {span}") { $0.storage.latency = range($1) },
        world("storage-gives-up {yesno}") { $0.storage.givesUp = $1.isYes(0) },
        world("storage-session-requests {number64}") { $0.storage.sessionRequests = $1.number(0) },
        world("storage-latest-landing {span}") { $0.storage.latestLanding = $1.span(0) },
        changing("storage-late-writes-land {chance}") { $0.storage.lateWriteLandsOneIn = $1.number(0) },
        changing("storage-tears {chance}") { $0.storage.tearsOneIn = $1.number(0) },
        changing("storage-fails {chance}") { $0.storage.failsOneIn = $1.number(0) },
        world("storage-repeats {chance}") { $0.storage.repeatsOneIn = $1.number(0) },
        world("storage-latest-repeat {span}") { $0.storage.latestRepeat = $1.span(0) },
        world("storage-blocklists {yesno}") { $0.storage.blocklists = $1.isYes(0) },
        world("storage-behind-kernel {yesno}") { $0.storage.isBehindKernel = $1.isYes(0) },
        world("storage-latest-blocklisting {span}") { $0.storage.latestBlocklisting = $1.span(0) },
        world("storage-awaits-map {yesno}") { $0.storage.awaitsMap = $1.isYes(0) },
        world("storage-blocks {blocks}") { $0.storage.blockBytes = $1.value(0, Words.blocks) },
        world("portals {portal}") { $0.storage.portals = $1.number(0) },
    ]

    private static let network: [Kind] = [
        world("networks {network}") { $0.network.count = $1.number(0) },
        changing("network-delay {span} to {span}") { $0.network.delay = range($1) },
        changing("network-loses {chance}") { $0.network.losesOneIn = $1.number(0) },
        changing("network-repeats {chance}") { $0.network.repeatsOneIn = $1.number(0) },
        changing("network-delays {chance}") { $0.network.delaysOneIn = $1.number(0) },
        changing("network-latest-arrival {span}") { $0.network.latestArrival = $1.span(0) },
        changing("network-corrupts {chance}") { $0.network.corruptsOneIn = $1.number(0) },
        changing("network-forges {chance}") { $0.network.forgesOneIn = $1.number(0) },
        changing("network-replays {chance}") { $0.network.replaysOneIn = $1.number(0) },
    ]

    private static let hosts: [Kind] = [
        world("boot-time {span} to {span}") { $0.hosts.bootTime = range($1) },
        world("daemon-restart-time {span} to {span}") { $0.hosts.daemonRestartTime = range($1) },
        world("planned-restart-time {span} to {span}") { $0.hosts.plannedRestartTime = range($1) },
        world("empty {hosts}") { $0.hosts.empty = $1.hosts(0) },
        world("gated {hosts}") { $0.hosts.gated = $1.hosts(0) },
        world("own-file-time {span} to {span}") { $0.hosts.persistTime = range($1) },
        world("guest-start-time {span} to {span}") { $0.hosts.guestStartTime = range($1) },
        world("guest-stop-time {span} to {span}") { $0.hosts.guestStopTime = range($1) },
        world("guest-stop-proved {yesno}") { $0.hosts.provesGuestStop = $1.isYes(0) },
        world("clocks-differ {yesno}") { $0.hosts.clocksDiffer = $1.isYes(0) },
        world("watchdog-descriptor-kept {yesno}") { $0.hosts.keepsDescriptor = $1.isYes(0) },
        world("wake-time {span} to {span}") { $0.hosts.wakeTime = range($1) },
        world("vms {number62}") { $0.hosts.guests = $1.number(0) },
        world("fence-agents {yesno}") { $0.hosts.hasFenceAgents = $1.isYes(0) },
        world("fence-agents-power-on {yesno}") { $0.hosts.agentsPowerOn = $1.isYes(0) },
        world("nfs-locks {yesno}") { $0.hosts.hasNFSLocks = $1.isYes(0) },
        world("rbd-disks {yesno}") { $0.hosts.hasRBDDisks = $1.isYes(0) },
        world("counters-aged {yesno}") { $0.hosts.areCountersAged = $1.isYes(0) },
        world("self-fence-limit {number255}") { $0.hosts.selfFenceLimit = $1.number(0) },
        world("founders {number64}") { $0.founders = $1.number(0) },
        world("majority-lease {span}") { $0.majorityLease = $1.span(0) },
    ]

    private static let policies: [Kind] = [
        host("weight of {hosts} {number65535}") { settings, fields in
            guard fields.hosts(0).contains(settings.own) else { return }
            settings.weight = UInt16(clamping: fields.number(1))
        },
        policy("on-storage-loss {storage-loss}") { $0.onStorageLoss = $1.value(0, Words.storageLoss) },
        policy("on-even-partition {even-partition}") {
            $0.onEvenPartition = $1.value(0, Words.evenPartition)
        },
        policy("storage-loss-limit {span}") { $0.storageLossLimit = $1.span(0) },
        policy("path-loss-limit {span}") { $0.channelLimit = $1.span(0) },
        policy("isolation-limit {span}") { $0.isolationLimit = $1.span(0) },
        policy("times {profile}") { settings, fields in
            let times = Timing(fields.value(0, Words.profile))
            // A daemon does not start with a certainly-dead time D above the pool's largest.
            if times.certainlyDead <= settings.largestD { settings.timing = times }
        },
        host("enable-timeout {span}") { $0.enableTimeout = $1.span(0) },
        host("protocol-level of {hosts} {number255}") { settings, fields in
            guard fields.hosts(0).contains(settings.own) else { return }
            settings.featureLevel = max(1, UInt16(clamping: fields.number(1)))
        },
    ]
}
