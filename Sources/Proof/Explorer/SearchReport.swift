/// How a search ended.
package enum SearchEnd: String, Hashable, Sendable {
    /// Every state within the bounds was seen, and all were clean.
    case exhausted
    /// A promise is broken.
    case violated
    /// The time or the memory was used up first.
    case cut
}

/// What a search found, or has found so far.
package struct SearchReport: Sendable {
    /// How it ended.
    package var end = SearchEnd.exhausted
    /// How many different states were met.
    package var states = 0
    /// How many transitions were taken.
    package var transitions = 0
    /// How many transitions the farthest state is away from the start; to the violation, where there is one.
    package var depth = 0
    /// How many bytes the states took.
    package var bytes = 0
    /// The way to a violation, in words.
    package var path: [String] = []
}
