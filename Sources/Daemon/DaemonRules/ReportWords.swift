import DaemonAPI
package import LivesetEngine
package import PoolModel

extension LeaseGroundWord {
    /// The wire name of `ground`.
    package init(_ ground: LeaseGround) {
        switch ground {
        case .none: self = .none
        case .storage: self = .storage
        case .vouched: self = .vouched
        case .allLost: self = .allLost
        case .majority: self = .majority
        }
    }
}

extension JoinObstacleWord {
    /// The wire name of `obstacle`.
    package init(_ obstacle: JoinObstacle) {
        switch obstacle {
        case .noStatefile: self = .noStatefile
        case .lateWriteWait: self = .lateWriteWait
        case .notHeard: self = .notHeard
        case .waitingForHosts: self = .waitingForHosts
        case .notCertified: self = .notCertified
        case .quarantined: self = .quarantined
        case .poolDisabled: self = .poolDisabled
        case .watchdog: self = .watchdog
        case .guestsFromBefore: self = .guestsFromBefore
        case .olderVersion: self = .olderVersion
        case .otherIncarnation: self = .otherIncarnation
        case .earlierIncarnation: self = .earlierIncarnation
        }
    }
}

extension IncarnationReport {
    package init(_ incarnation: Incarnation) {
        self.init()
        number = incarnation.number.rawValue
        boot = Hexadecimal.text(incarnation.boot.rawValue)
        nonce = Hexadecimal.text(incarnation.nonce.rawValue)
    }
}

extension CertificateReport {
    /// The report of `certificate` over the host called `name`.
    package init(_ certificate: DeathCertificate, name: String, by issuer: String) {
        self.init(
            index: certificate.host.row,
            host: name,
            number: certificate.number.rawValue,
            clause: CertificateWord(certificate.clause),
            by: issuer
        )
        issuedAtNanoseconds = certificate.issuedAt.nanoseconds
        evidenceFromNanoseconds = certificate.evidenceFrom.nanoseconds
        boundMilliseconds = certificate.bound.inMilliseconds
        removedIn = certificate.removedIn.rawValue
    }
}

extension TimingReport {
    /// The report of `timing`, chosen by `choice`.
    package init(_ timing: Timing, choice: String, largestD: TimeSpan?) {
        self.init()
        self.choice = choice
        heartbeatIntervalMilliseconds = timing.heartbeatInterval.inMilliseconds
        roundIntervalMilliseconds = timing.roundInterval.inMilliseconds
        networkTimeoutMilliseconds = timing.networkTimeout.inMilliseconds
        storageTimeoutMilliseconds = timing.storageTimeout.inMilliseconds
        graceMilliseconds = timing.grace.inMilliseconds
        watchdogMilliseconds = timing.watchdog.inMilliseconds
        certainlyDeadMilliseconds = timing.certainlyDead.inMilliseconds
        largestCertainlyDeadMilliseconds = (largestD ?? timing.certainlyDead).inMilliseconds
    }
}

/// Numbers in hex digits, padded to their width.
package enum Hexadecimal {
    /// All digits of `value`, in lower case.
    package static func text<Number: FixedWidthInteger & UnsignedInteger>(_ value: Number) -> String {
        // Avoid `String(_:radix:)`: it is slow above 64 bits, and each status has such numbers.
        let digits = stride(from: Number.bitWidth - 4, through: 0, by: -4).map { shift in
            let digit = UInt8(truncatingIfNeeded: value >> shift) & 15
            return digit + (digit < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10)
        }
        return String(decoding: digits, as: UTF8.self)
    }
}
