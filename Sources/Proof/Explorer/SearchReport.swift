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
    package var end = SearchEnd.exhausted
    /// The number of distinct states visited.
    package var states = 0
    /// How many transitions were taken.
    package var transitions = 0
    /// The number of transitions from the start to the violation, or otherwise to the farthest state.
    package var depth = 0
    /// How many bytes the states took.
    package var bytes = 0
    /// The steps that lead to a violation, as text.
    package var path: [String] = []
}
