import DaemonAPI
import PoolModel

/// The statement of a level's agents that a life of a host is off, to be compared with that life's signs.
struct OffClaim: Sendable {
    enum Verdict {
        case stands
        /// The life has shown a sign that no write or datagram from before the claim explains.
        case refuted
        /// The host has begun another life.
        case obsolete
    }

    private let number: UInt32
    private let saidAt: MonotonicInstant
    /// The life's last sign, once everything that it sent before `saidAt` has had the storage timeout to
    /// arrive.
    private var finalSign: MonotonicInstant?

    /// The life `number` must have begun before the agents were started.
    init(number: UInt32, saidAt: MonotonicInstant) {
        self.number = number
        self.saidAt = saidAt
    }

    mutating func judge(_ host: IncarnationsReport.Host?, _ lives: IncarnationsReport) -> Verdict {
        guard let host, host.newestNumber <= number, host.number <= number else { return .obsolete }
        guard let finalSign else {
            if lives.lastRound >= saidAt + lives.storageTimeout { finalSign = host.lastSign ?? saidAt }
            return .stands
        }
        return (host.lastSign ?? .distantPast) > finalSign ? .refuted : .stands
    }
}
