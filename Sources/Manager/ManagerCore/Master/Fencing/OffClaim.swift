import DaemonAPI
import PoolModel

/// The statement of a level's agents that an incarnation of a host is off, to be compared with that
/// incarnation's signs.
struct OffClaim: Sendable {
    enum Verdict {
        case stands
        /// The incarnation has shown a sign that no write or datagram from before the claim explains.
        case refuted
        /// The host has begun another incarnation.
        case obsolete
    }

    private let number: UInt32
    private let saidAt: MonotonicInstant
    /// The incarnation's last sign, once everything that it sent before `saidAt` has had the storage timeout
    /// to arrive.
    private var finalSign: MonotonicInstant?

    /// The incarnation `number` must have begun before the agents were started.
    init(number: UInt32, saidAt: MonotonicInstant) {
        self.number = number
        self.saidAt = saidAt
    }

    mutating func judge(_ host: IncarnationsReport.Host?, _ incarnations: IncarnationsReport) -> Verdict {
        guard let host, host.newestNumber <= number, host.number <= number else { return .obsolete }
        guard let finalSign else {
            if incarnations.lastRound >= saidAt + incarnations.storageTimeout {
                finalSign = host.lastSign ?? saidAt
            }
            return .stands
        }
        return (host.lastSign ?? .distantPast) > finalSign ? .refuted : .stands
    }
}
