import ArgumentParser

/// The part of a seed's trace that is hashed to compare two builds.
enum HashedTrace: String, ExpressibleByArgument, CaseIterable {
    /// Faults, decisions, and what hosts see of each other.
    case events
    /// Every datagram, round and feed as well.
    case chatter
}
