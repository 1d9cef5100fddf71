/// Combines the raw states of the carriers and the ping targets for the engine.
struct LinkState: BitwiseCopyable {
    var carriers: Bool?
    var pingTargets: Bool?
    var reported: Bool?
    /// Whether the engine was told that all links are lost.
    var reportedAllDown = false

    /// The combined state to report; nil if either part is unknown or the state has not changed.
    mutating func news() -> Bool? {
        guard let carriers, let pingTargets else { return nil }
        let all = carriers && pingTargets
        guard all != reported else { return nil }
        reported = all
        return all
    }
}
