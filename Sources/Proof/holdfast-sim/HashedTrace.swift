import ArgumentParser

/// What of a seed's trace is hashed, so that two builds can be held against each other.
enum HashedTrace: String, ExpressibleByArgument, CaseIterable {
    /// Faults, decisions, and what hosts see of each other.
    case events
    /// Every datagram, round and feed as well.
    case chatter
}
