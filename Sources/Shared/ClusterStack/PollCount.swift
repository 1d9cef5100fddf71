package import LivesetEngine
package import PoolModel

/// Tells the engine when the coordinator has acted on a view ([XAPI-5]).
///
/// XAPI's monitor asks again only when it has acted on the last answer. So the second answer proves that.
package struct PollCount: Sendable {
    private var epoch = Epoch.zero
    private var count = 0

    package init() {}

    /// Notes an answer to `ha_query_liveset`, and returns the request that follows from it.
    package mutating func answered(from view: View, own: HostIndex) -> OperatorRequest? {
        guard view.master == own else { return nil }
        (epoch, count) = (view.epoch, view.epoch == epoch ? count + 1 : 1)
        return count == 2 ? .viewShown(epoch) : nil
    }
}
