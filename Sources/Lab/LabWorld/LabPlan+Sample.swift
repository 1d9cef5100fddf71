extension LabPlan {
    /// The settings that lead a host's programs to its emulated hardware, as TOML; `host` counts from 1.
    func sample(host: Int) -> String {
        let name = "lab\(host)"
        let paths = LabPaths(root: directory).host(name)
        let place = StatefilePlace(plan: self, host: host)
        let home = LibvirtHome(plan: self, name: name, number: host)
        var texts = place.settings.merging([
            "host.name": name, "host.boot-id-file": paths.bootId, "host.hardware-id-file": paths.hardwareId,
            "host.machine-id-file": paths.hardwareId, "fencing.watchdog": paths.watchdog,
            "fencing.sysrq": paths.sysrq, "paths.state-directory": paths.state,
            "paths.run-directory": paths.run, "manager.memory": "4 GiB", "manager.libvirt-uri": home.uri,
            "manager.libvirt-run-directory": home.pidFiles, "manager.migration-uri": home.migrationURI,
        ]) { $1 }
        texts["statefile.\(place.address.hasPrefix("/") ? "path" : "url")"] = place.address
        texts["fencing.guest-cgroup"] = cgroup.map { "\($0)/\(name)/guests" }
        return texts.map { "\($0)=\"\($1)\"\n" }.sorted().joined()
    }
}
