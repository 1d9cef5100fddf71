import ManagerAPI

// In the pool record, the keys of the spec and of each group stand beside the others
// (docs/internals/formats.md).
extension VMEntry: Codable {
    enum CodingKeys: String, CodingKey, CaseIterable {
        case name, definitionHash, needs, startOrders, release, wait, recordedSince
    }

    package init(from decoder: any Decoder) throws {
        spec = try VMSpec(from: decoder)
        desired = try .init(from: decoder)
        preconditions = try .init(from: decoder)
        health = try .init(from: decoder)
        migration = try .init(from: decoder)
        ownership = try .init(from: decoder)
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        name = try fields.decode(String.self, forKey: .name)
        definitionHash = try fields.decode(String.self, forKey: .definitionHash)
        needs = try fields.decodeIfPresent(GuestNeeds.self, forKey: .needs)
        startOrders = try fields.decode([StartOrder].self, forKey: .startOrders)
        release = try fields.decodeIfPresent(OrderRelease.self, forKey: .release)
        storage = try .init(from: decoder)
        // A reason that only a later version knows is replaced by the next master's own.
        wait = try? fields.decodeIfPresent(WaitReason.self, forKey: .wait)
        recordedSince = try fields.decodeIfPresent(Int64.self, forKey: .recordedSince)
    }

    package func encode(to encoder: any Encoder) throws {
        let groups: [any Encodable] = [spec, desired, preconditions, health, migration, ownership, storage]
        for group in groups { try group.encode(to: encoder) }
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(name, forKey: .name)
        try fields.encode(definitionHash, forKey: .definitionHash)
        try fields.encodeIfPresent(needs, forKey: .needs)
        try fields.encode(startOrders, forKey: .startOrders)
        try fields.encodeIfPresent(release, forKey: .release)
        try fields.encodeIfPresent(wait, forKey: .wait)
        try fields.encodeIfPresent(recordedSince, forKey: .recordedSince)
    }
}
