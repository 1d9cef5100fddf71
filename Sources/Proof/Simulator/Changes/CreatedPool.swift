package import PoolChange
package import PoolModel

/// A change of the pool that an operator asks for.
package enum PoolRequest: Equatable, Sendable {
    /// A new machine runs `holdfast pool join`.
    case add
    /// A new machine takes the place of this host.
    case replace(HostIndex)
    case remove(HostIndex)
    case moveAddress(HostIndex)
    case profile(TimingChoice)
    case majorityLease(TimeSpan)
    case rotateKey
    /// The asked host also gets a new host key.
    case rotateHostKey
}

/// The notes and the copies of the configuration on a statefile, as values instead of bytes.
struct ChangeArea {
    var notes: [Int: (note: ChangeNote, key: String)] = [:]
    var decided: [Int: PoolConfiguration] = [:]
    var proposed: [Int: PoolConfiguration] = [:]
}

/// What the world knows of a pool that `holdfast pool create` made.
package final class CreatedPool {
    /// A deliberate bug in the surroundings of `ChangeLoop`, to show that the oracles see it.
    package enum Flaw: CaseIterable, Sendable {
        /// A rotation forgets the records that carry the old key.
        case keepsNoRecords
        /// A host uses its own certainly-dead time D as the largest.
        case ignoresLargestD
        /// A host keeps the addresses that it started with.
        case keepsOldAddresses
    }

    /// The newest configuration that any host has applied.
    package internal(set) var newest: PoolConfiguration
    /// What the loops have logged.
    package internal(set) var log: [String] = []
    package var flaw: Flaw?
    /// The hosts whose daemon finds an obstacle to each graceful restart.
    package var cannotRestart = HostSet()
    var isStatefileLost = false
    /// The `pool recover` that runs, and how many have made a new statefile.
    var run: RecoveryRun?
    var formatCount = 0
    /// The note of a machine that asks to join.
    var joining: ChangeNote?
    /// The identities of the machines whose `pool join` has ended without an answer.
    var unansweredJoins: Set<String> = []
    /// Whether the pool was ever active; until then its operator keeps asking to enable it.
    var hasBeenActive = false
    /// Changes have their own random numbers, so that they do not shift those of the engines.
    var random: SeededRandom

    init(_ first: PoolConfiguration, seed: UInt64) {
        (newest, random) = (first, SeededRandom(seed: seed ^ 0xC0FF))
    }

    func largestD(of configuration: PoolConfiguration) -> TimeSpan {
        flaw == .ignoresLargestD ? configuration.settings.times.certainlyDead : configuration.largestD
    }
}

extension PoolConfiguration {
    func host(inRow row: Int) -> PoolHost? { hosts.first { $0.row == row } }

    func addresses(ofRow row: Int) -> [String] {
        guard let name = host(inRow: row)?.name else { return [] }
        return settings.networks.compactMap { $0.addresses[name] }
    }
}

extension PoolSettings {
    mutating func choose(_ choice: TimingChoice) {
        switch choice {
        case .fast: (profile, stallNanoseconds) = ("fast", nil)
        case .standard: (profile, stallNanoseconds) = ("default", nil)
        case .conservative: (profile, stallNanoseconds) = ("conservative", nil)
        case .storageStallTolerance(let span): stallNanoseconds = span.nanoseconds
        case .xapi: preconditionFailure("a pool under XAPI has a fixed host table")
        }
    }
}
