import DaemonAPI
import ManagerAPI
import Statefile

/// Judges what the hosts have measured; it asks nothing itself.
struct PoolAudit {
    private let hosts: [HostSummary]
    /// The results that answer the request, by host.
    private let results: [String: HostAudit]
    private(set) var findings: [AuditFinding] = []

    /// The members that have not answered.
    var unanswered: [String] {
        hosts.filter { ["member", "silent"].contains($0.state) && results[$0.name] == nil }.map(\.name)
    }

    /// `vms` are the names of the pool's VMs.
    init(_ list: HostListReport, results: [String: HostAudit], state: PoolStateWord, vms: Set<String>) {
        // A free row of the host table has no name.
        hosts = list.hosts.filter { !$0.name.isEmpty }
        self.results = results
        judgePool(state)
        for host in hosts {
            judge(host, state)
            guard let result = results[host.name] else { continue }
            judgeCables(host.name, result)
            judgeHearing(host.name, result.networks)
            for network in result.networks { judgeMTU(host.name, network) }
            judge(host.name, result.storage)
            if let libvirt = result.libvirt { judge(host.name, libvirt, vms: vms) }
            // `judgeCables` says more about one network.
            for (code, messages) in result.warnings.sorted(by: { $0.key < $1.key })
            where code != "one-network" {
                if code == "softdog-allowed", result.warnings["softdog"] != nil { continue }
                findings += WarningFindings.of(code, messages, host: host.name)
            }
        }
    }

    /// Whether the statefile's Ceph pool still serves after these failures, or the loss of any one OSD.
    func cephFindings(failuresToTolerate: Int) -> [AuditFinding] {
        let found = hosts.compactMap { results[$0.name]?.ceph }
        // A host that has not answered may run OSDs.
        let lost = max(1, min(failuresToTolerate, hosts.count - found.count { !$0.runsOSD }))
        guard let ceph = found.first, ceph.size - lost < ceph.minSize else { return [] }
        let text =
            "the Ceph pool \(ceph.pool) has size \(ceph.size) and min_size \(ceph.minSize), so it does not survive"
            + " the loss of \(lost) of its hosts; that takes 'ceph osd pool set \(ceph.pool) size"
            + " \(ceph.minSize + lost)'"
        return [AuditFinding(.cephMinSize, text)]
    }

    private mutating func add(_ kind: AuditFinding.Kind, _ host: String?, _ text: String) {
        findings.append(AuditFinding(kind, hosts: host.map { [$0] } ?? [], text))
    }

    private mutating func judgePool(_ state: PoolStateWord) {
        if state != .active { add(.poolNotActive, nil, "the pool is \(state.rawValue)") }
        if hosts.count == 1 { add(.oneHost, nil, "the pool has one host") }
        if hosts.count == 2 { add(.twoHosts, nil, "the pool has two hosts") }
        let versions = Set(hosts.compactMap { $0.facts?.version }).subtracting([""]).sorted()
        if versions.count > 1 { add(.mixedVersions, nil, "the hosts run the versions \(versions.listed)") }
        for host in unanswered { add(.noAnswer, host, "its manager has not answered") }
    }

    private mutating func judge(_ host: HostSummary, _ state: PoolStateWord) {
        if host.isInMaintenance {
            add(.hostInMaintenance, host.name, "it is in maintenance")
        } else if !["member", "silent"].contains(host.state), state == .active || host.facts == nil {
            add(.hostAbsent, host.name, "it is not a member (\(host.state))")
        }
        for obstacle in host.facts?.obstacles ?? [] where host.state != "left" {
            add(.cannotArm, host.name, obstacle)
        }
        if let ahead = host.clockAheadSeconds, abs(ahead) > EnableCheck.Host.clockSeconds {
            add(
                .clockApart,
                host.name,
                "its clock is \(abs(ahead)) s \(ahead > 0 ? "ahead of" : "behind") this host's"
            )
        }
    }

    private mutating func judgeCables(_ host: String, _ result: HostAudit) {
        let networks = result.networks
        if networks.count == 1 {
            add(.oneNetwork, host, "there is one heartbeat network, \(networks[0].name)")
        }
        let ports = Set(networks.flatMap(\.ports))
        guard networks.allSatisfy({ !$0.ports.isEmpty }) else { return }
        if networks.count > 1, ports.count == 1 {
            add(
                .sharedPort,
                host,
                "the networks \(networks.map(\.name).listed) all use port \(ports.sorted().listed)"
            )
        }
        if ports.count == 1, Set(result.storage.ports) == ports {
            add(.oneCable, host, "all heartbeats and the statefile use port \(ports.sorted().listed)")
        }
    }

    private mutating func judgeHearing(_ host: String, _ networks: [HostAudit.Network]) {
        let lost = (networks.first?.unheard ?? []).filter { peer in
            networks.allSatisfy { $0.unheard.contains(peer) }
        }
        if !lost.isEmpty { add(.hostUnheard, host, "it does not hear \(lost.listed) on any network") }
        for network in networks {
            let unheard = network.unheard.filter { !lost.contains($0) }
            if unheard.isEmpty { continue }
            add(.networkUnheard, host, "it does not hear \(unheard.listed) on network \(network.name)")
        }
    }

    private mutating func judgeMTU(_ host: String, _ network: HostAudit.Network) {
        let (name, needed) = (network.name, network.neededMTU)
        if let mtu = network.mtu, mtu < needed {
            return add(.smallMTU, host, "network \(name) has an MTU of \(mtu), and 64 hosts need \(needed)")
        }
        // A peer with a small MTU has its own finding.
        let narrow = network.narrow.filter { peer in
            (results[peer]?.networks.first { $0.name == name }?.mtu ?? needed) >= needed
        }
        if !narrow.isEmpty {
            add(
                .smallMTU,
                host,
                "packets of \(needed) bytes do not reach \(narrow.listed) on network \(name)"
            )
        }
        if !network.unmeasured.isEmpty {
            add(.mtuNotMeasured, host, "no echo came from \(network.unmeasured.listed) on network \(name)")
        }
    }

    private mutating func judge(_ host: String, _ storage: HostAudit.Storage) {
        if storage.pathCount == 1 {
            switch storage.transport {
            case "iscsi": add(.onePortal, host, "the statefile has one iSCSI portal")
            case "nfs": add(.oneServer, host, "the statefile is behind one NFS address")
            default: add(.onePath, host, "the statefile's device has one path")
            }
        }
        for path in storage.failedPaths {
            add(.pathFailed, host, "the path to the statefile over \(path) has failed")
        }
        let allowed = storage.deadlineMilliseconds / SafeProfile.margin
        if storage.longestMilliseconds > allowed {
            add(
                .slowStorage,
                host,
                "a statefile request took \(storage.longestMilliseconds) ms since the daemon's start; the profile's"
                    + " deadline is \(storage.deadlineMilliseconds) ms, and \(allowed) ms leave a safe margin"
            )
        }
    }

    private mutating func judge(_ host: String, _ libvirt: HostAudit.Libvirt, vms: Set<String>) {
        if let error = libvirt.error { add(.libvirtDown, host, "libvirtd cannot be used: \(error)") }
        if let error = libvirt.hookError {
            add(.noHook, host, "the libvirt hook has not refused a test start: \(error)")
        }
        if let file = libvirt.startsGuestsAtBoot {
            add(.guestsStartAtBoot, host, "\(file) has ON_BOOT=start")
        }
        for domain in libvirt.autostarted {
            let count = results.values.count { $0.libvirt?.autostarted.contains(domain) == true }
            let kind: AuditFinding.Kind = vms.contains(domain) || count > 1 ? .autostartTwice : .autostart
            add(kind, host, "libvirt starts '\(domain)' at boot")
        }
        for (peer, reason) in libvirt.unreachable.sorted(by: { $0.key < $1.key }) {
            add(.noMigration, host, "it cannot migrate to \(peer): \(reason)")
        }
    }
}

extension AuditFinding {
    /// What keeps VMs from starting or migrating.
    static func of(_ report: PoolCheckReport) -> [AuditFinding] {
        mixed(report.versions ?? [:])
            + (report.brokenRules ?? []).map { AuditFinding(.ruleBroken, $0.text) }
            + report.findings.map { finding in
                let kind: Kind =
                    switch finding.kind {
                    case .doubt: .vmInDoubt
                    case .unprotected: .vmUnprotected
                    case .notChecked: .vmNotChecked
                    case .duplicateMAC: .duplicateMAC
                    case .medium: .vmMedium
                    case .uplink: .deadUplink
                    case .nfs: .nfsMount
                    case .migration: .vmCannotMigrate
                    case .obstacle, nil:
                        report.unstartable.contains(finding.vm) ? .vmCannotStart : .vmObstacle
                    }
                return AuditFinding(kind, vm: finding.vm, finding.text)
            }
    }

    /// Patch releases do not count.
    private static func mixed(_ versions: [String: HypervisorVersions]) -> [AuditFinding] {
        guard Set(versions.values.map { [$0.libvirt.prefix(2), $0.qemu.prefix(2)] }).count > 1 else {
            return []
        }
        return versions.sorted { $0.key < $1.key }.map {
            AuditFinding(.mixedHypervisors, hosts: [$0.key], "it has \($0.value)")
        }
    }

    /// What is wrong with the room for failures.
    static func of(_ plan: PoolPlanReport, vmCount: Int) -> [AuditFinding] {
        var findings = (plan.answer.rackLosses ?? [:]).filter { !$0.value.isEmpty }.sorted { $0.key < $1.key }
            .map {
                AuditFinding(
                    .rackNotTolerated,
                    "if the rack \($0.key) fails, \($0.value.prefix(8).joined(separator: ", ")) would stay down"
                )
            }
        if plan.isOvercommitted {
            findings.append(
                AuditFinding(.overCommitted, "the pool cannot tolerate the configured host failures")
            )
        } else if vmCount > 0, plan.failuresToTolerate ?? 0 == 0 {
            findings.append(AuditFinding(.noRoomReserved, "no memory is reserved for host failures"))
        }
        return findings
    }
}

extension [String] {
    fileprivate var listed: String { joined(separator: ", ") }
}
