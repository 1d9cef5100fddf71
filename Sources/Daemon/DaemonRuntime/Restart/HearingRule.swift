import Config
import DaemonAPI
import LinuxPlatform

/// Finds errors in the configured heartbeat networks.
///
/// The rule compares the heartbeats received with the configuration to those that the running daemon
/// receives.
struct HearingRule {
    let networks: [HeartbeatNetwork]
    /// The source address of each host's heartbeats, per network.
    let sources: [[String: SocketAddress]]
    /// The networks that could not be listened to.
    var deaf: Set<Int> = []
    /// The status of the running daemon; nil if none runs.
    let running: StatusReport?
    /// How long the check listened; the running daemon hears a peer whose last heartbeat is no older.
    let timeoutMilliseconds: Int

    var mistakes: [ConfigMistake] {
        let found = networks.indices.flatMap { unheard($0) + misaddressed($0) }
        return found.isEmpty ? lostAltogether : found
    }

    /// The running daemon's network that this one replaces, matched by name or else by address.
    private func former(_ index: Int) -> NetworkReport? {
        let all = running?.networks ?? []
        return all.first { $0.name == networks[index].name }
            ?? all.first { $0.bind == networks[index].bind.description }
    }

    private func heard(by network: NetworkReport) -> Set<String> {
        Set(network.heartbeatAgesMilliseconds.filter { $0.value <= timeoutMilliseconds }.keys)
    }

    private func isBoundAlike(_ index: Int) -> Bool {
        former(index)?.bind == networks[index].bind.description
    }

    /// The hosts heard on this network.
    ///
    /// If listening failed, the running daemon's report for the same address is used.
    private func heard(over index: Int) -> Set<String> {
        guard deaf.contains(index), isBoundAlike(index), let former = former(index) else {
            return Set(sources[index].keys)
        }
        return heard(by: former)
    }

    /// Finds peers that the running daemon hears on this network, but the new configuration would not.
    private func unheard(_ index: Int) -> [ConfigMistake] {
        guard let former = former(index) else { return [] }
        let lost = heard(by: former).subtracting(heard(over: index)).sorted()
        guard !lost.isEmpty else { return [] }
        let names = lost.joined(separator: ", ")
        return [
            ConfigMistake(
                key: networks[index].keys(index).bind,
                value: "\"\(networks[index].bind)\"",
                problem: "no heartbeat of \(names) arrives there, and the running daemon hears \(names) on"
                    + " \(former.bind); correct address and port, or have the other hosts send there first"
            )
        ]
    }

    /// Finds peers whose heartbeats do not come from their configured address.
    ///
    /// Unchanged settings are trusted, because the network may translate addresses.
    private func misaddressed(_ index: Int) -> [ConfigMistake] {
        let former = former(index)
        let isBoundAlike = isBoundAlike(index)
        return networks[index].peers.sorted { $0.key < $1.key }.compactMap { name, endpoint in
            guard let source = sources[index][name], let address = SocketAddress(endpoint) else { return nil }
            let isUnchanged = isBoundAlike && former?.peers?[name] == endpoint.description
            guard !isUnchanged, !source.isSameEndpoint(as: address) else { return nil }
            return ConfigMistake(
                key: "\(networks[index].keys(index).peers).\(name)",
                value: "\"\(endpoint)\"",
                problem:
                    "its heartbeats come from \(source), where it listens; it would not hear this host"
            )
        }
    }

    /// Finds peers that would be heard on no network, after networks changed both name and address.
    private var lostAltogether: [ConfigMistake] {
        let before = Set((running?.networks ?? []).flatMap { heard(by: $0) })
        let lost = before.subtracting(networks.indices.flatMap { heard(over: $0) }).sorted()
        guard !lost.isEmpty else { return [] }
        let names = lost.joined(separator: ", ")
        return [
            ConfigMistake(
                key: "heartbeat.network",
                value: nil,
                problem:
                    "no heartbeat of \(names) arrives over any of these networks, and the running daemon hears"
                    + " \(names)"
            )
        ]
    }
}
