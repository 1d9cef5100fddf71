extension ConfigTree {
    /// The keys of the pool's sections with their defaults; an empty text stands for "not set".
    ///
    /// `PoolDefaultsTests` compares this with what the readers know and do.
    package static let poolDefaults = [
        "timing.profile": "default", "timing.storage-stall-tolerance": "", "timing.majority-lease": "120s",
        "heartbeat.port": "694", "heartbeat.network": "",
        "policy.on-storage-loss": "stay", "policy.on-even-partition": "hold",
        "policy.storage-loss-limit": "never", "policy.path-loss-limit": "100s", "policy.removal-limit": "3",
        "policy.self-fence-limit": "3", "policy.isolation-limit": "10min",
        "policy.crash-limit": "3",
        "fencing.watchdog": "/dev/watchdog", "fencing.allow-softdog": "false",
        "fencing.watchdog-time-measured": "false", "fencing.watchdog-pretimeout": "", "fencing.end": "reset",
        "fencing.sysrq": "/proc/sysrq-trigger", "fencing.guest-cgroup": "", "fencing.agent": "",
        "fencing.agent-check-interval": "1h", "fencing.gate": "auto",
        "alerts.pool-name": "holdfast", "alerts.runbook-url": AlertSettings().runbookURL,
        "alerts.resolve-after": "60s", "alerts.group-wait": "10s", "alerts.update-interval": "2min",
        "alerts.repeat-interval": "12h", "alerts.messages-per-hour": "20", "alerts.receivers": "",
    ]

    /// The defaults within each network, agent and receiver.
    package static let entryDefaults = [
        "heartbeat.network": ["ping-target": ""],
        "fencing.agent": ["level": "1", "timeout": "10s", "power-on": "false"],
        "alerts.receivers": ["level": "warning"],
    ]

    /// `flat`, and the default of every other key of the pool's sections.
    package var flatWithPoolDefaults: [String: String] {
        let set = flat
        var all = ConfigTree.poolDefaults.filter { key, _ in !set.keys.contains { $0.hasPrefix(key + ".") } }
        for key in set.keys {
            let parts = key.split(separator: ".")
            guard parts.count > 3, let defaults = ConfigTree.entryDefaults["\(parts[0]).\(parts[1])"] else {
                continue
            }
            for (name, text) in defaults { all["\(parts[0]).\(parts[1]).\(parts[2]).\(name)"] = text }
        }
        if set["timing.storage-stall-tolerance"] != nil { all["timing.profile"] = "" }
        return all.merging(set) { $1 }
    }
}
