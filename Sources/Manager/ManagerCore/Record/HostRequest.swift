package import ManagerAPI
package import PoolModel

/// A `Request` on its way, through the manager of any host.
///
/// The request stands in the asking host's report until its addressees have answered, or until its deadline.
/// Each `HostAnswer` stands for as long as the request does. The master's answer is part of the pool record,
/// and is written together with its effect, so a new master never applies a request again. Every other
/// addressee answers in its own report.
package struct HostRequest: Codable, Hashable, Sendable {
    // Only the asking host can read its own boot clock, so `askedAt` is not written.
    private enum CodingKeys: String, CodingKey {
        case id, by
        case request = "kind"
    }

    /// Unique: host, run of its manager, count.
    package var id: String
    /// The operator's name, for the history.
    package var by: String
    package var request: AnyRequest
    package var askedAt = MonotonicInstant.distantPast

    package init(id: String, by: String, kind: any Request, askedAt: MonotonicInstant = .distantPast) {
        self.id = id
        self.by = by
        request = AnyRequest(kind)
        self.askedAt = askedAt
    }

    package var kind: any Request { request.body }
    package var addressee: Addressee { kind.addressee }
    /// When the asking host withdraws the request.
    package var deadline: MonotonicInstant { askedAt + kind.timeout }

    func isMeant(for host: String) -> Bool { addressee == .everyHost || addressee == .host(host) }
}
