package import LabPlatform

/// The arguments with which an operator would make one lab host a host of the pool.
package struct LabSetup {
    private let plan: LabPlan
    private let name: String
    private let statefile: String
    private let addresses: [String]
    private let file: String
    /// What belongs to this host alone, as KEY=VALUE in TOML.
    private var local: [String]
    private var crashLimit: Int

    /// The setup of a host made of processes; `host` counts from 1.
    init(_ plan: LabPlan, host: Int) {
        let paths = LabPaths(root: plan.directory).host("lab\(host)")
        let place = StatefilePlace(plan: plan, host: host)
        (self.plan, name, statefile, file) = (plan, "lab\(host)", place.address, paths.configuration)
        addresses = plan.heartbeatLinks.map { plan.address(host, on: $0) }
        // Without the limits a lab kills daemons as often as it likes.
        crashLimit = plan.keepsLimits ? 3 : 0
        var texts = place.settings.merging([
            "host.boot-id-file": paths.bootId, "host.hardware-id-file": paths.hardwareId,
            "host.machine-id-file": paths.hardwareId, "fencing.watchdog": paths.watchdog,
            "fencing.sysrq": paths.sysrq, "paths.state-directory": paths.state,
            "paths.run-directory": paths.run, "manager.guest-directory": paths.run + "/guests",
        ]) { $1 }
        texts["fencing.guest-cgroup"] = plan.cgroup.map { "\($0)/lab\(host)/guests" }
        if plan.driver == .libvirt {
            let home = LibvirtHome(plan: plan, host: host)
            texts["manager.libvirt-uri"] = home.uri
            texts["manager.libvirt-run-directory"] = home.pidFiles
            texts["manager.migration-uri"] = home.migrationURI
        }
        let weight = plan.weights.indices.contains(host - 1) ? plan.weights[host - 1] : 100
        local = LabSetup.assignments(texts, plan) + ["host.weight=\(weight)"]
    }

    /// The setup of an emulated host.
    package init(_ vms: VMPlan, host: Int) {
        let place = StatefilePlace(plan: vms.lab, host: host, secretsOnHost: "/lab/chap")
        (plan, name, file) = (vms.lab, "lab\(host)", VMPlan.configuration)
        statefile = plan.statefile.hasServer ? place.address : "/dev/vda"
        (addresses, crashLimit) = ([vms.address(host)], VMPlan.crashLimit)
        let texts = place.settings.merging([
            "fencing.watchdog": "/dev/watchdog", "fencing.guest-cgroup": "/sys/fs/cgroup/guests",
            "fencing.sysrq": vms.cagedHost == host ? "/lab/no-sysrq-here" : "/proc/sysrq-trigger",
            "paths.state-directory": "/state/holdfast", "manager.guest-directory": "/run/holdfast/guests",
        ]) { $1 }
        local = LabSetup.assignments(texts, plan) + ["fencing.allow-softdog=\(vms.kernel == .cloud)"]
    }

    private static func assignments(_ texts: [String: String], _ plan: LabPlan) -> [String] {
        texts.merging(["manager.driver": plan.driver.rawValue, "manager.memory": "4 GiB"]) { $1 }
            .map { "\($0)=\"\($1)\"" }.sorted()
    }

    /// How long a host may lack one path under the profile `fast`, so that a demo or a storm moves on.
    package static let fastLimitSeconds = 6

    /// The arguments of `holdfast` on the first host.
    package var create: [String] {
        // [FAULT-7] and [FAULT-8]
        let limit = plan.keepsLimits ? 3 : 0
        var shared = [
            "policy.on-storage-loss=\(plan.onStorageLoss)",
            "policy.on-even-partition=\(plan.onEvenPartition)",
            "policy.removal-limit=\(limit)", "policy.self-fence-limit=\(limit)",
            "policy.crash-limit=\(crashLimit)",
        ]
        if plan.usesGate != true { shared.append("fencing.gate=off") }
        if plan.profile == "fast" { shared.append("policy.path-loss-limit=\(LabSetup.fastLimitSeconds)s") }
        for link in plan.heartbeatLinks where plan.hasPingTarget {
            shared.append(
                "heartbeat.network.\(link.poolName).ping-target=\(NetworkPlan(plan).pingTarget(on: link))"
            )
        }
        return [
            "pool", "create", "--statefile", statefile, "--profile", plan.profile, "--hosts", "\(plan.room)",
            "--uses", "\(plan.room)",
        ]
            + addresses.flatMap { ["--network", $0] } + common
            + (shared + (plan.poolSettings ?? [])).flatMap { ["--set", $0] }
    }

    /// The arguments of `holdfast` on each further host.
    package func join(token: String) -> [String] {
        ["pool", "join", statefile, "--token", token] + addresses.flatMap { ["--address", $0] } + common
    }

    private var common: [String] {
        let asked = (plan.hostSettings ?? []).compactMap { setting -> String? in
            let isForOneHost = setting.prefix { $0 != "=" }.contains(":")
            guard !isForOneHost || setting.hasPrefix(name + ":") else { return nil }
            return String(setting.dropFirst(isForOneHost ? name.count + 1 : 0)).replacing(
                "{host}",
                with: name
            )
        }
        return ["--name", name, "--config", file, "--driver", plan.driver.rawValue]
            + ["--yes", "--json", "--by", "holdfast-lab"] + (local + asked).flatMap { ["--set", $0] }
    }

    /// The host's own settings as a file, for those who run the commands themselves.
    var sample: String {
        let place = "statefile.\(statefile.hasPrefix("/") ? "path" : "url")=\"\(statefile)\""
        return (["host.name=\"\(name)\"", place] + local).map { $0 + "\n" }.joined()
    }

    /// The token in the output of `pool create` or `pool tokens new`.
    package static func token(in output: String) throws(LabError) -> String {
        struct Shown: Decodable { var token: String }
        return try LabJSON.decode(Shown.self, from: String(output.drop { $0 != "{" })).token
    }
}
