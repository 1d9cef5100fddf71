import ManagerAPI
import PoolModel

/// What the simulator does not model.
///
/// None of these checks finds anything, so safety must follow from the record and the claims alone.
extension SimulatedHypervisor {
    var volumes: [String: VolumePlace] { [:] }
    var hasInspectedAll: Bool { true }

    func obstacle(to definition: String) -> String? { nil }
    func track(processors: [String: String]) {}
    func checkDisks(of definition: String, request: String, isIncoming: Bool) -> DiskVerdict {
        .checked(shared: [:], local: [:])
    }
    func checkSource(of uuid: String, at address: String, request: String) -> SourceVerdict { .unreachable }
    func unpause(_ uuid: String, permit: () throws(StartRefusal) -> MonotonicInstant) {}
    /// The model aborts only migrations by hand.
    func cancelMigration(_ uuid: String, to address: String?) {
        guard !isDown, let index = index(of: uuid), running[index].guest.state == .running else { return }
        running[index].destination = nil
    }

    func askGuestAgent(_ uuid: String) -> MonotonicInstant? { nil }

    var isTrying: Bool { false }
    var lastTestFailover: TestFailoverOutcome { TestFailoverOutcome(.notTried, "has no stand-ins") }

    func dueTestFailover(after delay: TimeSpan) -> String? { nil }
    func refusal(ofTestFailover uuid: String) -> TestFailoverOutcome? { lastTestFailover }
    func beginTestFailover(of uuid: String, isAwaited: Bool) { preconditionFailure("every trial is refused") }
    func abortTestFailover() {}
}
