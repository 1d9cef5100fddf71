import DaemonAPI
import Health
import ManagerAPI
import Statefile

/// Turns what the hosts have measured for `pool check` into conditions; it asks nothing itself.
struct PoolAudit {
    private let hosts: [HostSummary]
    /// The results that answer the request, by host.
    private let results: [String: HostAudit]
    private(set) var conditions: [Condition] = []

    /// The members that have not answered.
    var unanswered: [String] {
        hosts.filter { [.member, .silent].contains($0.state) && results[$0.name] == nil }.map(\.name)
    }

    /// `vms` are the names of the pool's VMs.
    init(_ list: HostListReport, results: [String: HostAudit], vms: Set<String>) {
        // A free row of the host table has no name.
        hosts = list.hosts.filter { !$0.name.isEmpty }
        self.results = results
        judgePool()
        for host in hosts {
            judge(host)
            guard let result = results[host.name] else { continue }
            judgeCables(host.name, result)
            judgeHearing(host.name, result.networks)
            for network in result.networks { judgeMTU(host.name, network) }
            judge(host.name, result.storage)
            judge(host.name, result.round, of: "statefile round", as: .slowRound)
            if hosts.count > 1 { judge(host.name, result.silence, of: "heartbeat", as: .longSilence) }
            for (peer, error) in (result.libvirt?.unreachable ?? [:]).sorted(by: { $0.key < $1.key }) {
                let daemon = (result.libvirt ?? HostAudit.Libvirt()).daemonName
                add(.noMigration, host.name, ["peer": peer, "error": error, "daemon": daemon])
            }
            let own = result.conditions(on: host.name)
            let hasSoftdog = own.contains { $0.code == .softdog }
            conditions += own.filter { $0.code != .softdogAllowed || !hasSoftdog }
        }
        conditions += Condition.ofAutostarts(results.compactMapValues { $0.libvirt?.autostarted }, vms: vms)
    }

    func comparison(_ check: PoolCheckReport) -> HostComparison {
        HostComparison(
            rows: hosts.map(\.name).map {
                HostComparison.Row(
                    host: $0,
                    utcOffsets: results[$0]?.utcOffsets,
                    emulator: check.emulators?[$0],
                    versions: check.versions?[$0]
                )
            }
        )
    }

    /// What each host survives; hosts with the same layout share a sentence.
    func survival(_ limits: OutageLimits, gated: [String] = []) -> [String] {
        let messages = hosts.compactMap { host in
            results[host.name].map { audit in
                let ports = audit.networks.map(\.ports)
                let layout = Survival(
                    networks: ports,
                    storage: audit.storage.ports,
                    hostCount: hosts.count,
                    limits: limits,
                    isGated: gated.contains(host.name)
                )
                return (host: host.name, text: layout.message)
            }
        }
        let texts = messages.map(\.text).uniqued
        guard texts.count > 1 else { return texts }
        return texts.map { text in messages.filter { $0.text == text }.map(\.host).listed + ": " + text }
    }

    /// Whether the statefile's Ceph pool still serves after these failures, or the loss of any one OSD.
    func cephConditions(failuresToTolerate: Int) -> [Condition] {
        let found = hosts.compactMap { results[$0.name]?.ceph }
        // A host that has not answered may run OSDs.
        let lost = max(1, min(failuresToTolerate, hosts.count - found.count { !$0.runsOSD }))
        guard let ceph = found.first, ceph.size - lost < ceph.minSize else { return [] }
        let details = [
            "pool": ceph.pool, "size": "\(ceph.size)", "min-size": "\(ceph.minSize)", "lost": "\(lost)",
            "needed": "\(ceph.minSize + lost)",
        ]
        return [Condition(.cephMinSize, .pool, details)]
    }

    /// Nothing unless a disk is mirrored, or is local and could be.
    func mirrorConditions(_ list: VMListReport) -> [Condition] {
        let mirrors = list.mirrors ?? []
        guard !mirrors.isEmpty || list.vms.contains(where: { $0.localDisk != nil }) else { return [] }
        var found = mirrors.filter { !$0.isUsed }.map { Condition(.mirrorUnused, ["disk": $0.path]) }
        for (host, audit) in results.sorted(by: { $0.key < $1.key }) {
            if let reason = audit.mirrorObstacle {
                found.append(Condition(.mirrorImpossible, .host(host), ["reason": reason]))
            }
            let links = mirrors.filter { $0.copies.map(\.host).contains(host) }.compactMap { mirror in
                audit.networks.first { $0.name == mirror.network } ?? audit.networks.last
            }
            let isShared = links.contains { link in
                let others = audit.networks.filter { $0.name != link.name }
                return others.isEmpty
                    || (others.flatMap(\.ports) + audit.storage.ports).contains(where: link.ports.contains)
            }
            if isShared { found.append(Condition(.mirrorSharedLink, .host(host))) }
        }
        return found
    }

    private mutating func add(_ code: Condition.Code, _ host: String, _ details: [String: String] = [:]) {
        conditions.append(Condition(code, .host(host), details))
    }

    /// How the names of libvirt's x86 models begin, the newest first.
    private static let generations = [
        "GraniteRapids", "SapphireRapids", "Icelake-Server", "Cooperlake", "Cascadelake-Server",
        "Skylake-Server", "EPYC-Turin", "EPYC-Genoa", "EPYC-Milan", "EPYC-Rome", "EPYC", "Skylake-Client",
        "Broadwell", "Haswell", "IvyBridge", "SandyBridge", "Westmere", "Nehalem", "qemu64",
    ]

    private mutating func judgePool() {
        if hosts.count == 2 { conditions.append(Condition(.twoHosts)) }
        let versions = Set(hosts.compactMap { $0.facts?.version }).subtracting([""]).sorted()
        if versions.count > 1 {
            conditions.append(Condition(.mixedVersions, .pool, ["versions": versions.listed]))
        }
        for host in unanswered { add(.noAnswer, host) }
        let models = Set(results.values.compactMap(\.cpuModels).map(Set.init))
        if models.count > 1, let first = models.first {
            let common = models.reduce(first) { $0.intersection($1) }
            let best = Self.generations.lazy.compactMap { name in common.filter { $0.hasPrefix(name) }.min() }
                .first
            conditions.append(Condition(.mixedProcessors, ["model": best ?? common.min() ?? "(none)"]))
        }
    }

    private mutating func judge(_ host: HostSummary) {
        for obstacle in host.facts?.obstacles ?? [] where host.state != .left {
            conditions.append(obstacle.on(host.name))
        }
        conditions += [EnableCheck.Host.clock(of: host)].compactMap(\.self)
    }

    private mutating func judgeCables(_ host: String, _ result: HostAudit) {
        let networks = result.networks
        let ports = Set(networks.flatMap(\.ports))
        guard networks.allSatisfy({ !$0.ports.isEmpty }), ports.count == 1, let port = ports.first else {
            return
        }
        if networks.count > 1 {
            add(.sharedPort, host, ["networks": networks.map(\.name).listed, "port": port])
        }
        if Set(result.storage.ports) == ports { add(.oneCable, host, ["port": port]) }
    }

    /// Reports peers that are unheard on only some networks; `holdfast status` shows those unheard on all.
    private mutating func judgeHearing(_ host: String, _ networks: [HostAudit.Network]) {
        for network in networks {
            let unheard = network.unheard.filter { peer in networks.contains { !$0.unheard.contains(peer) } }
            if !unheard.isEmpty {
                add(.networkUnheard, host, ["peers": unheard.listed, "network": network.name])
            }
        }
    }

    private mutating func judgeMTU(_ host: String, _ network: HostAudit.Network) {
        let (name, needed) = (network.name, network.neededMTU)
        if let mtu = network.mtu, mtu < needed {
            return add(.smallMTU, host, ["network": name, "mtu": "\(mtu)", "needed": "\(needed)"])
        }
        // Skip a peer with a small MTU, which has its own condition.
        let narrow = network.narrow.filter { peer in
            (results[peer]?.networks.first { $0.name == name }?.mtu ?? needed) >= needed
        }
        if !narrow.isEmpty {
            add(.smallPathMTU, host, ["network": name, "peers": narrow.listed, "needed": "\(needed)"])
        }
        if !network.unmeasured.isEmpty {
            add(.mtuNotMeasured, host, ["network": name, "peers": network.unmeasured.listed])
        }
    }

    /// Reports a delay above half of its timeout, because the worst delay may be still to come.
    private mutating func judge(
        _ host: String,
        _ delay: HostAudit.Delay?,
        of what: String,
        as code: Condition.Code
    ) {
        guard let delay else { return add(.delayNotMeasured, host, ["what": what]) }
        guard delay.longestMilliseconds > delay.limitMilliseconds / 2 else { return }
        add(code, host, ["longest": "\(delay.longestMilliseconds)", "limit": "\(delay.limitMilliseconds)"])
    }

    private mutating func judge(_ host: String, _ storage: HostAudit.Storage) {
        if storage.pathCount == 1 {
            add(["iscsi": .onePortal, "nfs": .oneServer][storage.transport] ?? .onePath, host)
        }
        for path in storage.failedPaths { add(.pathFailed, host, ["path": path]) }
        let allowed = storage.deadlineMilliseconds / SafeProfile.margin
        guard storage.longestMilliseconds > allowed else { return }
        let details = [
            "longest": "\(storage.longestMilliseconds)", "deadline": "\(storage.deadlineMilliseconds)",
            "allowed": "\(allowed)",
        ]
        add(.slowStorage, host, details)
    }
}

extension PoolCheckReport {
    /// What keeps VMs from starting or migrating.
    var conditions: [Condition] {
        mixedVersions + findings
    }

    /// Reports hosts with different versions of libvirt or QEMU; patch releases do not count.
    private var mixedVersions: [Condition] {
        let versions = versions ?? [:]
        guard Set(versions.values.map { [$0.libvirt.prefix(2), $0.qemu.prefix(2)] }).count > 1 else {
            return []
        }
        return versions.sorted { $0.key < $1.key }.map {
            Condition(.mixedHypervisors, .host($0.key), ["versions": "\($0.value)"])
        }
    }
}

extension PoolPlanReport {
    /// The weak spots of the capacity for failures.
    func conditions(vmCount: Int) -> [Condition] {
        let racks = (answer.rackLosses ?? [:]).filter { !$0.value.isEmpty }.sorted { $0.key < $1.key }.map {
            Condition(.rackNotTolerated, .pool, ["rack": $0.key, "vms": PlainWords.list($0.value)])
        }
        let large = (answer.largeRacks ?? []).map { Condition(.rackTooLarge, ["rack": $0]) }
        return racks + large
            + (vmCount > 0 && failuresToTolerate ?? 0 == 0 ? [Condition(.noCapacityReserved)] : [])
    }
}

extension [String] {
    fileprivate var listed: String { joined(separator: ", ") }
}
