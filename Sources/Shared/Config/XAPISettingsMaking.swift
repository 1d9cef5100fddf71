import Dom0
import LinuxPlatform
import LivesetEngine
import PoolModel
import Statefile

extension DaemonSettings {
    /// Combines XAPI's configuration with the TOML text of Holdfast's optional settings.
    init(_ given: XHAConfiguration, extras: String, extrasFile: String) throws(ConfigError) {
        self.init()
        let mistakes = ConfigMistakes()
        var values: [String: ConfigValue]
        do throws(ConfigMistake) { values = try TOML.values(of: extras) } catch {
            throw ConfigError(file: extrasFile, mistakes: [error])
        }
        for (name, key, text) in [("host", "name", given.own), ("statefile", "path", given.statefile)] {
            guard case .table(var table) = values[name] ?? .table([:]) else { continue }
            if let written = table.updateValue(.text(text), forKey: key) {
                mistakes.add("\(name).\(key)", written, "comes from xhad.conf; remove it")
            }
            values[name] = .table(table)
        }
        read(ConfigReader(values, at: "", mistakes: mistakes), given)
        guard mistakes.list.isEmpty else { throw ConfigError(file: extrasFile, mistakes: mistakes.list) }
        file = extrasFile
        _ = try engineSettings(
            header: HeaderFacts(hosts: given.xapi.hosts, largestD: timing.derived.certainlyDead)
        )
    }

    private mutating func read(_ root: ConfigReader, _ given: XHAConfiguration) {
        var xapi = given.xapi
        host = HostSettings(reading: root.table("host"))
        statefile = StatefileSettings(reading: root.table("statefile"))
        timing.choice = TimingChoice(xapiTimeout: given.timeout, hostCount: xapi.hosts.count)
        (timing.words, timing.derived) = ("XAPI timeout \(given.timeout)", Timing(timing.choice))
        timing.majorityLease = timing.choice.xapiMajorityLease ?? timing.majorityLease
        paths.stateDirectory = "\(Dom0.stateDirectory)/\(xapi.generation.uuid)"
        let (pool, table, fence) = (root.table("pool"), root.table("xapi"), root.table("fencing"))
        keyFile = pool.path("key-file", default: paths.stateDirectory + "/pool.key")
        xapi.derivesKey = pool.value("key-file") == nil
        xapi.wakes = table.truth("wake", default: true)
        xapi.hasAllPeerLists = table.truth("all-peer-lists", default: false)
        xapi.fencesOnFailure = table.word(
            "on-failure",
            default: false,
            among: [("hand-over", false), ("fence", true)]
        )
        if let first = given.management(table) {
            heartbeat = HeartbeatSettings(reading: root.table("heartbeat"), own: given.own, first: first)
        }
        fencing = FencingSettings(reading: fence, watchdogTimeout: timing.derived.watchdog)
        if fence.value("watchdog") == nil, let xen = Dom0.xenWatchdog() { fencing.watchdog = xen }
        if !fencing.agents.isEmpty {
            fence.complainHidden(
                "agent",
                "fence agents need holdfast-manager, which XAPI replaces; remove them"
            )
        }
        if fencing.guestCgroup != nil {
            fence.complain("guest-cgroup", "Xen's VMs are in no cgroup; remove it")
        }
        let choices = root.table("policy")
        policy = PolicySettings(reading: choices)
        // XAPI starts VMs on every live host. So a host stays without storage only if the operator says so.
        let saysStay = choices.value("on-storage-loss") != nil && policy.onStorageLoss == .stay
        if choices.value("path-loss-limit") == nil, case .xapi(let timeout) = timing.choice {
            policy.channelLimit = timeout
        }
        if !saysStay, choices.value("storage-loss-limit") == nil {
            policy.storageLossLimit = policy.channelLimit
        }
        flight = FlightSettings(reading: root.table("flight-recorder"))
        for reader in [pool, table, root] { reader.close() }
        self.xapi = xapi
    }

    /// Adds what only this host knows: its weights, and the ports below its networks.
    mutating func adaptToDom0() {
        let weights = (try? StackSession.weights.read())?.values.compactMap { Int($0) } ?? []
        host.weight = UInt16(clamping: weights.reduce(Int(host.weight), +))
        for index in heartbeat.networks.indices {
            heartbeat.networks[index].findsPorts = heartbeat.networks[index].interfaces.isEmpty
        }
    }
}

extension XHAConfiguration {
    /// The management network, with the additions from the table `[xapi]`.
    fileprivate func management(_ table: ConfigReader) -> HeartbeatNetwork? {
        var peers = addresses.mapValues { AddressAndPort(address: $0, port: port) }
        guard let bind = peers.removeValue(forKey: own) else { return nil }
        let target = table.text("ping-target").flatMap { HeartbeatNetwork.address($0, "ping-target", table) }
        return HeartbeatNetwork(
            name: interface,
            bind: bind,
            interfaces: table.texts("interfaces"),
            pingTarget: target,
            peers: peers
        )
    }
}
