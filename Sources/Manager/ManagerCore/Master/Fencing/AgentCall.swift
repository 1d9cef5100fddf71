import DaemonAPI
package import ManagerAPI
package import PoolModel

/// One run of a fence agent's program.
package struct AgentCall: Hashable, Sendable {
    /// The actions of the convention that Holdfast uses.
    package enum Action: String, Sendable {
        case off, on, status, monitor, metadata
    }

    package let id: Int
    package let agent: FenceAgent
    package let action: Action

    package init(id: Int, agent: FenceAgent, action: Action) {
        self.id = id
        self.agent = agent
        self.action = action
    }

    /// Whether `input` needs the agent's metadata.
    package var needsMetadata: Bool { !agent.falseOptions.isEmpty }

    /// The program's standard input; `secrets` holds the contents of the agent's secret files.
    ///
    /// An option that is false is left out, unless `metadata` gives it a true default.
    package func input(secrets: [String: String], metadata: AgentMetadata?) -> String {
        var options = agent.options
        for key in agent.falseOptions where metadata?.isTrueByDefault(key) == true { options[key] = "0" }
        let pairs = options.merging(secrets) { $1 }.sorted { $0.key < $1.key }
        return (["action=\(action.rawValue)"] + pairs.map { "\($0)=\($1)" }).joined(separator: "\n") + "\n"
    }

    /// What the program's exit status and output mean; no secret appears in the answer.
    package func answer(status: Int32, output: String, secrets: [String: String]) -> AgentAnswer {
        let lines = output.split(whereSeparator: \.isNewline)
        switch (action, status) {
        case (.status, 0): return .power(isOn: true)
        // Shells and Python also exit with 2 on their own errors, so the status alone proves nothing.
        case (.status, 2) where lines.contains("Status: OFF"): return .power(isOn: false)
        case (_, 0): return .done
        default:
            let hidden = secrets.values.sorted { $0.count > $1.count }
            let ending = lines.suffix(2).map { line in
                hidden.reduce(String(line)) {
                    $0.split(separator: $1, omittingEmptySubsequences: false).joined(separator: "***")
                }
            }
            let text = String(ending.joined(separator: " ").prefix(300))
            return .failed("exit status \(status)" + (text.isEmpty ? "" : ": \(text)"))
        }
    }

    /// The answer to the action `metadata`.
    ///
    /// It checks the options' names, because agents silently ignore an option that they do not know.
    package func answer(_ metadata: AgentMetadata) -> AgentAnswer {
        guard !metadata.leavesPowerOn else {
            return .failed("it cuts no power, so a host that it calls off can still run")
        }
        let given = Array(agent.options.keys) + agent.secretFiles.keys + agent.falseOptions
        let unknown = given.filter { !metadata.has($0) }.sorted()
        guard !unknown.isEmpty else { return .done }
        return .failed("it has no option \(unknown.joined(separator: ", ")); see 'man \(agent.name)'")
    }
}

/// The result of an `AgentCall`.
package enum AgentAnswer: Hashable, Sendable {
    case done
    /// The answer to `status`.
    case power(isOn: Bool)
    /// The agent failed, timed out or could not be run, for this reason.
    case failed(String)
}
