package import PoolModel

// Set-ups that would call a running host off, or run a program that is no fence agent.
//
// A change that brings such a set-up is refused, and a manager never runs such an agent.
extension FenceAgent {
    /// The agents that cut no power: their *off* means a message in a slot, a closed port, a removed key or a
    /// stopped service.
    private static let cutNoPower: Set<String> = [
        "fence_sbd", "fence_dummy", "fence_ifmib", "fence_brocade", "fence_cisco_mds", "fence_sanbox2",
        "fence_scsi", "fence_mpath", "fence_compute", "fence_evacuate",
    ]

    /// One sentence for each of `agents` that must not be used; `directory` is this host's `agentDirectory`.
    package static func obstacles(to agents: [FenceAgent], directory: String) -> [String] {
        agents.compactMap { agent in
            agent.obstacle(among: agents, directory: directory).map {
                "\(agent.name) of \(agent.host): \($0)"
            }
        }
    }

    /// Why this agent, one of `agents`, must not be used; nil if nothing is known against it.
    package func obstacle(among agents: [FenceAgent], directory: String) -> String? {
        if let obstacle = placeObstacle(directory: directory) { return obstacle }
        guard !FenceAgent.cutNoPower.contains(name) else {
            return
                "this agent cuts no power, so a host reported as off can still run; use a management board or a PDU"
        }
        if let key = (Array(options.keys) + secretFiles.keys).sorted().first(where: {
            runsOtherProgram($0, directory)
        }) {
            return
                "\(key) would let the agent run any program; remove that option, or name only a program in \(directory)"
        }
        let given = Dictionary(options.map { ($0.key.replacing("-", with: "_"), $0.value) }) { $1 }
        if given["plug_separator"] != nil
            || ["plug", "port"].contains(where: { given[$0]?.contains(",") == true })
        {
            return
                "some agents switch only the first outlet of a list, and still report the host as off; write one"
                + " [[fencing.agent]] of the same level for each outlet, with plug = 1 and plug = 2"
        }
        if name == "fence_redfish", given["systems_uri"] == nil {
            return
                "without systems_uri the agent switches the last system behind the address; add that option, such as"
                + " systems_uri = \"/redfish/v1/Systems/1\""
        }
        let twin = agents.first { $0.host != host && $0.program == program && $0.options == options }
        return twin.map {
            "\($0.host) has the same options, so both agents would switch one device; correct the address or the plug"
        }
    }

    /// Whether this option would run a program outside the agents' directory; agents hand the values of some
    /// options to a shell.
    private func runsOtherProgram(_ key: String, _ directory: String) -> Bool {
        let word = key.replacing("-", with: "_").lowercased()
        guard word.hasSuffix("script") || word.hasSuffix("_path") && word != "api_path" else {
            return word == "ssh_options"
        }
        guard let value = options[key], value.hasPrefix(directory + "/") else { return true }
        return !value.dropFirst(directory.count + 1).allSatisfy {
            $0.isLetter || $0.isNumber || "._-".contains($0)
        }
    }

    /// Why the program's location is refused; nil if it is allowed.
    ///
    /// The pool configuration names the program, so only places that hold nothing but agents are allowed.
    func placeObstacle(directory: String) -> String? {
        let isPackaged =
            name.hasPrefix("fence_") && ["/usr/sbin/", "/usr/local/sbin/"].contains { $0 + name == program }
        guard !isPackaged, program != directory + "/" + name || name.hasPrefix(".") else { return nil }
        return "a host runs only /usr/sbin/fence_*, /usr/local/sbin/fence_* and the programs in \(directory);"
            + " install the agent in one of these places"
    }
}
