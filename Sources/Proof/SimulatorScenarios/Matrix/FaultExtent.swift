import PoolModel

/// How much of a pool a scenario's faults affect, which selects the limit of [LIVE-2].
package enum FaultExtent: String, Sendable {
    /// No fault.
    case none = "no fault"
    /// One host, or one link of one host.
    case single = "single fault"
    /// The whole network, and nothing else.
    case network = "whole network"
    /// The whole array, and nothing else.
    case array = "whole array"
    /// More than one of these.
    case several = "several faults"

    /// The most hosts that may be fenced; nil where [LIVE-2] says nothing.
    package var mostFences: Int? {
        switch self {
        case .none, .network, .array: 0
        case .single: 1
        case .several: nil
        }
    }
}

extension Scenario {
    /// The extent of the scenario's faults, derived from its acts.
    package var extent: FaultExtent {
        let faults = acts.map(\.act).filter { !$0.isMending && !$0.isRequest }
        guard let first = faults.first else { return .none }
        return faults.count == 1 ? extent(of: first) : .several
    }

    private func extent(of fault: Act) -> FaultExtent {
        let everybody = HostSet(first: hosts)
        switch fault {
        case .each(let fault, let hosts):
            let struck = hosts.intersection(everybody)
            if struck.count == 1 { return .single }
            return struck == everybody ? fault.extentOfAll : .several
        case .network(_, _, let hosts), .freeze(let hosts, _, _), .sleep(let hosts, _, _),
            .spoilSlots(let hosts, _),
            .watchdogTakes(let hosts, _), .watchdogResets(let hosts, _), .clockRuns(let hosts, _),
            .interrupt(let hosts, _), .forge(_, let hosts, _), .replay(_, let hosts, _),
            .divideStatefile(let hosts), .portal(_, _, let hosts), .manager(_, let hosts),
            .byHand(_, let hosts):
            return hosts.intersection(everybody).count == 1 ? .single : .several
        case .link(_, let one, let other), .corrupt(_, let one, let other),
            .linkOnNetwork(_, _, let one, let other):
            let (left, right) = (one.intersection(everybody), other.intersection(everybody))
            if left.count == 1, right.count == 1 { return .single }
            // One host cut off from all others counts as a fault of its port, not as a split of the pool.
            let isPort = min(left.count, right.count) == 1 && left.union(right) == everybody
            return isPort ? .single : .several
        case .stallingDeath(let hosts, _, _):
            // A pool of two has no majority.
            return hosts.intersection(everybody).count == 1 && everybody.count > 2 ? .single : .several
        case .change: return .several
        case .restoreStatefile, .statefile: return .array
        case .copyStatefile, .uniteStatefile, .ask, .keys, .configure, .mendEverything, .startLeft,
            .rebootUnguarded, .enableDisabled, .changePool, .lookAfter:
            return .none
        }
    }
}

extension Act {
    /// Whether the act is an operator request rather than a fault.
    fileprivate var isRequest: Bool { if case .ask = self { true } else { false } }
}
