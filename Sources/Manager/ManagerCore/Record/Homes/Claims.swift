/// This host's claims, at most one for each domain ([OWN-2]).
///
/// Every method takes the domain's UUID, and does nothing for a domain without a claim.
struct Claims: Codable, Hashable, Sendable {
    private var byUUID: [String: Claim] = [:]

    subscript(uuid: String) -> Claim? { byUUID[uuid] }

    /// In the order of their UUIDs.
    var all: [Claim] { byUUID.values.sorted { $0.uuid < $1.uuid } }

    /// The claims that say more than the list of guests does.
    var toReport: [Claim] { byUUID.values.filter { $0.stage == .admitted || !$0.sharesWith.isEmpty } }

    /// Replaces the claim for the domain's former emulator.
    mutating func admit(_ claim: Claim) { byUUID[claim.uuid] = claim }

    /// Takes a claim from the previous run's last report, unless this host has kept that claim.
    mutating func recall(_ claim: Claim) {
        if !claim.isForColdMove, byUUID[claim.uuid]?.id != claim.id { admit(claim) }
    }

    mutating func apply(_ event: Claim.Event, of uuid: String) { byUUID[uuid]?.apply(event) }

    /// Sets `Claim.destination`.
    mutating func setDestination(_ host: Int?, of uuid: String) { byUUID[uuid]?.destination = host }

    /// Sets `Claim.sharesWith`.
    mutating func setSharers(_ vms: [String], of uuid: String) { byUUID[uuid]?.sharesWith = vms }

    /// The emulator is gone, and any departure is noted.
    mutating func end(_ uuid: String) { byUUID[uuid] = nil }
}
