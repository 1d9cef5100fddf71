import Control
package import DaemonAPI
package import DaemonRules
import LinuxPlatform
package import PoolModel

/// What a host remembers of its present or last rehearsal, in `rehearsal/record.json` of its state directory.
///
/// Only a run that exits disarmed writes one that is on. So no watchdog is armed while it is ([REH-2]).
package struct RehearsalRecord: Codable, Equatable, Sendable {
    package var terms: RehearsalTerms
    /// The generation of the pool's statefile.
    var generation: String
    /// What the real engine told the manager last.
    ///
    /// The manager hears the same throughout the rehearsal.
    package var liveset: LivesetReport
    var beganWallSeconds: Int64
    /// Why it ended; nil while it is on.
    package var endReason: String?
    /// The hosts whose slots have carried it, as the bits of a `HostSet`.
    package var participants: UInt64 = 0
    /// How often this host would have been reset.
    ///
    /// Each time begins another simulated boot.
    package var resets: UInt64 = 0
    package var tallies: [String: RehearsalTally] = [:]
    package private(set) var decisions: [RehearsalDecision] = []
    /// For each kind of decision and host, the incarnation that it was last about.
    private var reported: [String: UInt32] = [:]

    private static let name = "record.json"
    private static let decisionLimit = 200

    init(terms: RehearsalTerms, generation: String, liveset: LivesetReport, beganWallSeconds: Int64) {
        self.terms = terms
        self.generation = generation
        self.liveset = liveset
        self.beganWallSeconds = beganWallSeconds
    }

    var isOn: Bool { endReason == nil }

    /// Adds and counts a decision of `own`; false if it was made for this incarnation before.
    package mutating func add(_ decision: RehearsalDecision, about number: IncarnationNumber?, by own: String)
        -> Bool
    {
        if let number {
            let topic = "\(decision.kind.rawValue) \(decision.host)"
            guard reported.updateValue(number.rawValue, forKey: topic) != number.rawValue else {
                return false
            }
        }
        var decision = decision
        decision.number = (decisions.last?.number ?? 0) + 1
        decisions = (decisions + [decision]).suffix(Self.decisionLimit)
        tallies[own, default: RehearsalTally()].counts[decision.kind.rawValue, default: 0] += 1
        return true
    }

    /// Where a host keeps the files of its rehearsal.
    static func folder(in stateDirectory: String) -> String { stateDirectory + "/rehearsal" }

    /// The record in `folder`; nil if there is none, or it cannot be read, which ends a rehearsal.
    static func read(in folder: String) -> RehearsalRecord? {
        guard let bytes = try? SmallFile.read(folder + "/" + name, limit: 1 << 20) else { return nil }
        return try? RehearsalRecord(jsonBytes: bytes)
    }

    func write(in folder: String) throws {
        try Folder.make(folder)
        try WholeFile.write([try jsonBytes()], as: Self.name, in: folder)
    }
}
