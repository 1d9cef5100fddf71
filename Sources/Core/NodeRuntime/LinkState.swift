/// The raw state of the links: carriers and witnesses together, told to the engine when both are known and it
/// changes.
struct LinkState: BitwiseCopyable {
    var carriers: Bool?
    var pingTargets: Bool?
    var told: Bool?

    /// The state of both when it is to be told; nil when it is not known or not new.
    mutating func news() -> Bool? {
        guard let carriers, let pingTargets else { return nil }
        let all = carriers && pingTargets
        guard all != told else { return nil }
        told = all
        return all
    }
}
