package import LinuxPlatform

// Compares the configured ports and addresses with those that this host has.
extension DaemonSettings {
    /// The ports in `interfaces` that this host does not have.
    package func missingPorts(among ports: OwnPorts) -> [(port: String, mistake: ConfigMistake)] {
        heartbeat.networks.enumerated().flatMap { index, network in
            network.interfaces.filter { !ports.names.contains($0) }.map { name in
                var problem = "this host has no such port"
                if let near = NearestWord.of(name, among: ports.names) {
                    problem += "; did you mean '\(near)'?"
                } else if ports.names.count <= 12 {
                    problem += ", only \(ports.names.joined(separator: ", "))"
                }
                let key = network.keys(index).interfaces
                return (name, ConfigMistake(key: key, value: "\"\(name)\"", problem: problem))
            }
        }
    }

    /// The bind addresses that this host does not have.
    package func foreignAddresses(among ports: OwnPorts) -> [ConfigMistake] {
        heartbeat.networks.enumerated().compactMap { index, network in
            let address = network.bind.address
            guard ports.port(having: address.bytes, zone: address.zone) == nil else { return nil }
            let own = ports.list(ofByteCount: address.bytes.count)
            let list = own.isEmpty ? "has none of this kind" : "has " + own.prefix(8).joined(separator: ", ")
            return ConfigMistake(
                key: network.keys(index).bind,
                value: "\"\(address)\"",
                problem: "is not an address of this host, which \(list)"
            )
        }
    }
}
