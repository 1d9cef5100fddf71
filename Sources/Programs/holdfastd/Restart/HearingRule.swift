import AdminProtocol
import DaemonConfig
import LinuxPlatform

/// What is wrong with the heartbeat networks of a configuration, by what is heard with it and what the
/// running daemon hears.
struct HearingRule {
    /// The networks of the configuration.
    let networks: [HeartbeatNetwork]
    /// For each of them, by the hosts' names: where their heartbeats came from.
    let sources: [[String: SocketAddress]]
    /// The networks that could not be listened to.
    var deaf: Set<Int> = []
    /// What the daemon that runs here says; nil where none does.
    let running: StatusReport?
    /// For how long was listened: whom the running daemon heard within that time it hears.
    let patienceMilliseconds: Int

    /// Every mistake.
    var mistakes: [ConfigMistake] {
        let found = networks.indices.flatMap { unheard($0) + misaddressed($0) }
        return found.isEmpty ? lostAltogether : found
    }

    /// The network of the running daemon that this one takes the place of: by its name, else by its address.
    private func former(_ index: Int) -> NetworkReport? {
        let all = running?.networks ?? []
        return all.first { $0.name == networks[index].name }
            ?? all.first { $0.bind == networks[index].bind.description }
    }

    private func heard(by network: NetworkReport) -> Set<String> {
        Set(network.heartbeatAgesMilliseconds.filter { $0.value <= patienceMilliseconds }.keys)
    }

    private func isBoundAlike(_ index: Int) -> Bool {
        former(index)?.bind == networks[index].bind.description
    }

    /// Who is heard over this network; where nobody could listen, the running daemon's word counts for the
    /// same address.
    private func heard(over index: Int) -> Set<String> {
        guard deaf.contains(index), isBoundAlike(index), let former = former(index) else {
            return Set(sources[index].keys)
        }
        return heard(by: former)
    }

    /// The running daemon hears somebody over this network, and with the configuration he would not be heard.
    private func unheard(_ index: Int) -> [ConfigMistake] {
        guard let former = former(index) else { return [] }
        let lost = heard(by: former).subtracting(heard(over: index)).sorted()
        guard !lost.isEmpty else { return [] }
        let names = lost.joined(separator: ", ")
        return [
            ConfigMistake(
                key: "heartbeat.network[\(index + 1)].bind",
                value: "\"\(networks[index].bind)\"",
                problem: "no heartbeat of \(names) arrives there, and the running daemon hears \(names) on"
                    + " \(former.bind); correct address and port, or have the other hosts send there first"
            )
        ]
    }

    /// A peer's heartbeats come from another address than the one to which this host would send.
    ///
    /// Settings that the running daemon has as well are not doubted: addresses may be translated on the way.
    private func misaddressed(_ index: Int) -> [ConfigMistake] {
        let former = former(index)
        let isBoundAlike = isBoundAlike(index)
        return networks[index].peers.sorted { $0.key < $1.key }.compactMap { name, endpoint in
            guard let source = sources[index][name], let address = SocketAddress(endpoint) else { return nil }
            let isUnchanged = isBoundAlike && former?.peers?[name] == endpoint.description
            guard !isUnchanged, !source.isSameEndpoint(as: address) else { return nil }
            return ConfigMistake(
                key: "heartbeat.network[\(index + 1)].peers.\(name)",
                value: "\"\(endpoint)\"",
                problem:
                    "its heartbeats come from \(source), where it listens; it would hear nothing of this host"
            )
        }
    }

    /// Networks were renamed and have other addresses: somebody is heard over none of them.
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
