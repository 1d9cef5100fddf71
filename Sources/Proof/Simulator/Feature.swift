import LivesetEngine
import ManagerAPI
import PoolChange
import PoolModel

/// A part of Holdfast, or a kind of outage, that a swarm must bring together with the others.
package enum Feature: String, CaseIterable, Sendable {
    case failover
    case migration
    case disabled
    case array
    case fenceAgent = "agent"
    case lockRelease = "locks"
    case portal
    case change
    case recovery
    case mirror
    /// An operator works with libvirt.
    case byHand = "hand"
    /// A change was lost with its only witness, which the product does not promise to survive.
    case unseen
}

/// Two features that were at work at the same instant; a feature that was at work at all meets itself.
package struct FeaturePair: Hashable, Sendable {
    private let features: Set<Feature>

    package init(_ one: Feature, _ other: Feature) { features = [one, other] }
}

/// Which features have met in a world.
struct FeatureLog {
    var met: Set<FeaturePair> = []
    /// Short events since the last sample.
    var marked: Set<Feature> = []
    var sampled: [Feature] = []
    /// When the next sample is due, in nanoseconds of the world.
    var nextSampleAt: Int64 = 0
}

extension World {
    /// The pairs of features that were really at work together, whatever faults were asked for.
    package var metFeatures: Set<FeaturePair> { features.met }

    /// Counts a feature whose work may be over before the next sample.
    func mark(_ feature: Feature) { features.marked.insert(feature) }

    func sampleFeatures() {
        features.nextSampleAt = time + TimeSpan.milliseconds(250).nanoseconds
        let atWork = Feature.allCases.filter { features.marked.contains($0) || isAtWork($0) }
        features.marked = []
        guard atWork != features.sampled else { return }
        features.sampled = atWork
        for one in atWork { features.met.formUnion(atWork.map { FeaturePair(one, $0) }) }
    }

    private func isAtWork(_ feature: Feature) -> Bool {
        switch feature {
        // A view has removed a host, which is not certified dead yet.
        case .failover: hosts.contains { !$0.view.removed.subtracting($0.certified).isEmpty }
        case .migration:
            hosts.contains { $0.hypervisor?.running.contains { $0.guest.state == .leaving } == true }
        case .disabled: hosts.contains { $0.phase == .disabled }
        case .fenceAgent: !fencing.switchedOff.isEmpty && isAtWork(.failover)
        // These features are counted by `mark` when they occur.
        case .lockRelease, .byHand, .mirror, .unseen: false
        case .array: hosts.allSatisfy { $0.path != .healthy }
        case .portal: hosts.contains { $0.isUp && $0.portals.dead != 0 }
        case .change: isChanging
        case .recovery: pool?.run != nil || pool?.newest.recovery?.isOpen == true
        }
    }
}
