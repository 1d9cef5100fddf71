package import LivesetEngine
import PoolChange
package import PoolModel
package import StatefileLayout

/// What the statefile's header says that the configuration must agree with.
package struct HeaderFacts: Sendable, Equatable {
    /// Host names by row.
    package var hosts: [String]
    /// The largest certainly-dead time D of the pool.
    package var largestD: TimeSpan
    /// The largest majority lease Tm of the pool.
    package var majorityLease: TimeSpan

    package init(hosts: [String], largestD: TimeSpan, majorityLease: TimeSpan = .zero) {
        (self.hosts, self.largestD, self.majorityLease) = (hosts, largestD, majorityLease)
    }

    package init(_ header: StatefileHeader) {
        self.init(hosts: header.hostNames, largestD: header.largestD, majorityLease: header.majorityLease)
    }
}

extension DaemonSettings {
    /// This host's row of the header's table.
    package func ownIndex(in header: HeaderFacts) throws(ConfigError) -> HostIndex {
        guard let row = header.hosts.firstIndex(of: host.name) else {
            var problem = "is not in the host table of statefile \(statefile.path), which has: "
            problem += header.hosts.filter { !$0.isEmpty }.joined(separator: ", ")
            if let near = NearestWord.of(host.name, among: header.hosts) {
                problem += "; did you mean '\(near)'?"
            }
            throw refusal(ConfigMistake(key: "host.name", value: "\"\(host.name)\"", problem: problem))
        }
        return HostIndex(row)
    }

    /// The engine's settings, checked against the statefile's header.
    ///
    /// The caller adds the settings that depend on the statefile's device.
    package func engineSettings(header: HeaderFacts) throws(ConfigError) -> EngineSettings {
        let own = try ownIndex(in: header)
        var mistakes = peerMistakes(header)
        let largest = timing.derived.certainlyDead
        if largest > header.largestD {
            let problem =
                "gives D = \(largest), above the pool's largest D = \(header.largestD) in the header of"
                + " statefile \(statefile.path) ([JOIN-1]): others would count this host dead while it still"
                + " runs; give this host the times of the others"
            mistakes.append(ConfigMistake(key: "timing", value: timing.words, problem: problem))
        }
        guard mistakes.isEmpty else { throw ConfigError(file: file, mistakes: mistakes) }
        var settings = EngineSettings(
            own: own,
            hostCount: header.hosts.count,
            timing: timing.derived,
            largestD: header.largestD
        )
        settings.majorityLease = min(timing.majorityLease, header.majorityLease)
        settings.largestMajorityLease = header.majorityLease
        settings.weight = host.weight
        settings.configuration = pool?.id ?? 0
        settings.onStorageLoss = policy.onStorageLoss
        settings.onEvenPartition = policy.onEvenPartition
        settings.storageLossLimit = policy.storageLossLimit
        settings.channelLimit = policy.channelLimit
        settings.isolationLimit = policy.isolationLimit
        if let xapi {
            settings.hasMasterLock = true
            settings.enableTimeout = xapi.enableTimeout
        }
        return settings
    }

    /// Finds peers that are not in the host table, and hosts that are not configured as peers.
    private func peerMistakes(_ header: HeaderFacts) -> [ConfigMistake] {
        var mistakes: [ConfigMistake] = []
        let others = header.hosts.filter { $0 != host.name && !$0.isEmpty }
        for (index, network) in heartbeat.networks.enumerated() {
            let key = network.keys(index).peers
            for (name, endpoint) in network.peers.sorted(by: { $0.key < $1.key }) where !others.contains(name)
            {
                var problem = "is not in the header's host table of statefile \(statefile.path)"
                if let near = NearestWord.of(name, among: others) { problem += "; did you mean '\(near)'?" }
                mistakes.append(
                    ConfigMistake(key: "\(key).\(name)", value: "\"\(endpoint)\"", problem: problem)
                )
            }
            for name in others where network.peers[name] == nil {
                let problem =
                    "is missing: the header's host table has '\(name)', and a host that is not heard over"
                    + " every network cannot be distinguished from a broken network"
                mistakes.append(ConfigMistake(key: "\(key).\(name)", value: nil, problem: problem))
            }
        }
        return mistakes
    }

    private func refusal(_ mistake: ConfigMistake) -> ConfigError {
        ConfigError(file: file, mistakes: [mistake])
    }
}
