package import ManagerAPI

extension AgentMetadata {
    /// Reads an agent's output; nil unless it has a well-formed `resource-agent` element.
    ///
    /// The output includes standard error, so warnings may stand before and after the element.
    package init?(output: String) {
        guard let start = output.firstRange(of: "<resource-agent")?.lowerBound,
            let end = output[start...].firstRange(of: "</resource-agent>")?.upperBound,
            let tree = try? XMLTree(parsing: String(output[start..<end]))
        else { return nil }
        let parameters = tree["parameters"]?.all("parameter") ?? []
        let actions = tree["actions"]?.all("action") ?? []
        self.init(
            defaults: parameters.map {
                ($0.attributes["name"] ?? "", $0["content"]?.attributes["default"] ?? "")
            },
            leavesPowerOn: actions.contains {
                $0.attributes["name"] == "on" && $0.attributes["automatic"] == "1"
            }
        )
    }
}
