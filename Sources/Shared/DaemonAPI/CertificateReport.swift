/// A `DeathCertificate` with host names, as reports show it and the pool record stores it.
package struct CertificateReport: Codable, Hashable, Sendable {

    /// The dead host's row.
    package var index: Int
    /// The dead host's name.
    package var host: String
    /// The dead incarnation.
    package var number: UInt32
    /// The kind of proof.
    package var clause: CertificateWord
    /// The host that issued the certificate.
    package var by: String?
    /// When the certificate was issued, nanoseconds of `by`'s boot clock; 0 where the kind has no time.
    package var issuedAtNanoseconds: Int64 = 0
    /// [DEAD-1]: the evidence from which the bound was counted, on the same clock.
    package var evidenceFromNanoseconds: Int64 = 0
    /// [DEAD-1]: the bound D that had to pass.
    package var boundMilliseconds = 0
    /// The view in which the host was removed; 0 when not known.
    package var removedIn: UInt64 = 0

    package init(index: Int, host: String, number: UInt32, clause: CertificateWord, by: String) {
        self.index = index
        self.host = host
        self.number = number
        self.clause = clause
        self.by = by
    }

    private var reason: String {
        guard clause == .leaseExpiry else { return clause.reason }
        return "its last sign of life was \(seconds(issuedAtNanoseconds - evidenceFromNanoseconds)) s old,"
            + " longer than it can live without one (\(seconds(Int64(boundMilliseconds) * 1_000_000)) s)"
    }

    private func seconds(_ nanoseconds: Int64) -> String {
        let tenths = nanoseconds / 100_000_000
        return "\(tenths / 10).\(abs(tenths % 10))"
    }

    /// What was proved and how: `lab1 (incarnation 3) is certified dead [lease-expiry] by lab2: ...`.
    package var message: String {
        let issuer = by ?? "the master"
        let view = removedIn > 0 ? ", removed by view \(removedIn)" : ""
        return
            "\(host) (incarnation \(number)) is certified dead [\(clause.rawValue)] by \(issuer)\(view): \(reason)"
    }
}
