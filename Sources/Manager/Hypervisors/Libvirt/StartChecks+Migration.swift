import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// What libvirt would otherwise find out only in a migration.
extension StartChecks {
    /// Why libvirt refuses to migrate the running domain with its TPM; nil if it does not.
    ///
    /// `statusFile` is libvirt's own file for the domain. No call of libvirt shows what it has noted there.
    func tpmObstacle(statusFile: String) -> MigrationObstacle? {
        let isShared = domain.tpmStates.contains { path in
            DiskFile.home(of: path).map { $0.localDevice == nil } == true
        }
        guard isShared, let status = try? SmallFile.read(statusFile, limit: 1 << 20),
            !String(decoding: status, as: UTF8.self).contains("can_migrate_shared_storage='yes'")
        else { return nil }
        return .sharedTPMState
    }

    /// Why this host cannot migrate the domain's shared directories; nil if it can, or if there is none.
    var virtiofsObstacle: MigrationObstacle? {
        let directories = domain.allDevices.filter { $0["driver"]?.attributes["type"] == "virtiofs" }
        // Skip a virtiofsd that somebody else has started; libvirt judges it only during the migration.
        guard let directory = directories.first(where: { $0["source"]?.attributes["socket"] == nil }) else {
            return nil
        }
        let program = directory["binary"]?.attributes["path"] ?? HostProbe.vhostUserProgram(type: "fs") ?? ""
        let run = try? ProgramRun(
            program,
            ["--print-capabilities"],
            deadline: BootClock().now() + .seconds(5)
        )
        let isNew = connection.versions()?.libvirt.lexicographicallyPrecedes([10, 5]) == false
        return isNew && run?.output.contains("migrate-precopy") == true
            ? nil : .sharedDirectory
    }

    /// The processor with which the domain runs, if that depends on its host; nil for any other.
    func chosenProcessor(state: String?) -> String? {
        let wanted = domain.tree["cpu"]?.attributes ?? [:]
        guard wanted["mode"] ?? "custom" != "custom" || wanted["match"] == "minimum",
            var cpu = state.flatMap({ try? XMLTree(parsing: $0) })?["cpu"]
        else { return nil }
        if cpu.attributes["mode"] != "custom" {
            // Use this host's features, because libvirt lists none for host-passthrough and maximum.
            let modes = (try? XMLTree(parsing: connection.domainCapabilities()))?["cpu"]?.all("mode")
            guard let host = modes?.first(where: { $0.attributes["name"] == "host-model" }),
                host["model"] != nil
            else { return nil }
            let (own, skipped) = (
                cpu.all("feature"), cpu.all("feature").map { $0.attributes["name"] } + ["invtsc"]
            )
            cpu = XMLTree("cpu", ["mode": "custom", "match": "exact"])
            cpu.children =
                host.children.filter { $0.name != "feature" || !skipped.contains($0.attributes["name"]) }
                + own
        }
        var chosen = XMLTree("cpu", cpu.attributes)
        chosen.children = ["model", "vendor", "feature"].flatMap(cpu.all)
        // Report nothing if the check fails even on this host, which runs the processor.
        return refusal(ofProcessor: chosen.document) == nil ? chosen.document : nil
    }

    /// Why this host cannot receive the domain while it runs with that processor; nil if it can.
    func refusal(ofProcessor text: String) -> HostObstacle? {
        guard var cpu = try? XMLTree(parsing: text) else { return nil }
        var tree = domain.tree
        cpu.children += ["topology", "numa"].flatMap { tree["cpu"]?.all($0) ?? [] }
        cpu.attributes["check"] = "partial"
        tree["cpu"] = cpu
        return emulatorRefusal(of: tree).map { .otherProcessor(error: $0.singleLine(limit: 300)) }
    }
}
