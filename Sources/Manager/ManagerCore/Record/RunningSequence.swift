package import ManagerAPI

/// A `SequenceRequest` in the pool record, from which any master can continue it.
package struct RunningSequence: Codable, Hashable, Sendable {
    package let request: SequenceRequest
    let by: String
    /// The present step.
    var index = 0
    /// When the present step was begun, in seconds since 1970; nil before.
    var begunAt: Int64?
    /// Since when the present step has waited to begin, in seconds since 1970; nil if it has not.
    var delayedSince: Int64?
    /// Why a step has failed; only the cleanup follows then.
    var failure: String?
    /// Nil until the sequence has ended.
    package var outcome: RequestProgress?

    /// A step that takes longer, or waits longer to begin, has failed.
    static let stepSeconds: Int64 = 3600

    static let interruption = "it has ended, because high availability was switched off"

    /// Nil after the end.
    var step: HostRequest? {
        guard outcome == nil, request.steps.indices.contains(index) else { return nil }
        return HostRequest(id: "\(request.token)-\(index)", by: by, kind: request.steps[index].body)
    }

    /// Goes on to the next step, to the cleanup, or to the end.
    mutating func finishStep(_ result: RequestProgress) {
        let last = request.steps.count - 1
        if result.state == .failed { failure = failure ?? result.message }
        let cleansUp = request.endsWithCleanup && index < last && (index > 0 || begunAt != nil)
        index = failure == nil ? index + 1 : cleansUp ? last : last + 1
        (begunAt, delayedSince) = (nil, nil)
        guard index > last else { return }
        outcome = failure.map { RequestProgress(.failed, $0) } ?? result
    }
}
