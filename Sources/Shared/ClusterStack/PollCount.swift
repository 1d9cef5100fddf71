package import LivesetEngine
package import PoolModel

/// Tells the engine when the coordinator has acted on a view ([XAPI-5]).
///
/// XAPI's monitor asks again only when it has acted on the last answer. So the second answer proves that.
package struct PollCount: Sendable {
    private var epoch = Epoch.zero
    private var count = 0
    /// Since when a poll has been expected; nil just after one.
    private var silentSince: MonotonicInstant?

    /// How long the coordinator's monitor may leave the liveset unread: three of XAPI's default polls.
    package static let silenceLimit = TimeSpan.seconds(60)

    package init() {}

    /// Notes an answer to `ha_query_liveset`, and returns the request that follows from it.
    package mutating func answered(from view: View, own: HostIndex) -> OperatorRequest? {
        silentSince = nil
        guard view.master == own else { return nil }
        (epoch, count) = (view.epoch, view.epoch == epoch ? count + 1 : 1)
        return count == 2 ? .viewShown(epoch) : nil
    }

    /// Whether XAPI's monitor has stopped polling; call it every few seconds.
    ///
    /// `isExpected` says that this host is the coordinator, answers polls, and knows of no failure of XAPI.
    package mutating func isStalled(isExpected: Bool, now: MonotonicInstant) -> Bool {
        silentSince = isExpected ? silentSince ?? now : nil
        return now - (silentSince ?? now) > Self.silenceLimit
    }
}
