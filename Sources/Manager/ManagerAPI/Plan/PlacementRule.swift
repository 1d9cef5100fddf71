/// Where some VMs must run, or should.
package struct PlacementRule: Codable, Hashable, Sendable {
    package enum Kind: String, Codable, Sendable, CaseIterable {
        /// All on one host.
        case together
        /// Each on a host of its own.
        case apart
        /// Each in a rack of its own.
        case racksApart = "racks-apart"
        /// Each on one of `hosts`.
        case hosts
    }

    package var name: String
    package var kind: Kind
    /// The VMs' names; a VM that is off does not count.
    package var vms: [String]
    /// For `hosts`: the priority of each host, by name; the highest comes first.
    package var hosts: [String: Int]?
    /// A VM stays down rather than break the rule; otherwise the rule is a preference.
    package var isRequired = false
    /// The pool migrates VMs by itself to repair a broken rule.
    package var failsBack = false
    /// The operator has not made the rule: `name` is something that only one VM on a host can have.
    package var isClaim: Bool?
    /// For a claim of something that is counted: how much each VM takes, and how much each host has.
    ///
    /// A host that is not named has enough.
    package var amounts: [String: Int]?
    package var capacities: [String: Int]?

    enum CodingKeys: String, CodingKey {
        case name, kind, vms, hosts, amounts, capacities
        case isRequired = "required"
        case failsBack = "failback"
        case isClaim = "claim"
    }

    package init(
        _ name: String,
        _ kind: Kind,
        vms: [String],
        hosts: [String: Int]? = nil,
        isRequired: Bool = false
    ) {
        self.name = name
        self.kind = kind
        self.vms = vms
        self.hosts = hosts
        self.isRequired = isRequired
    }

    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        name = try fields.decode(String.self, forKey: .name)
        kind = try fields.decode(Kind.self, forKey: .kind)
        vms = try fields.decode([String].self, forKey: .vms)
        hosts = try fields.decodeIfPresent([String: Int].self, forKey: .hosts)
        isRequired = try fields.decodeIfPresent(Bool.self, forKey: .isRequired) ?? false
        failsBack = try fields.decodeIfPresent(Bool.self, forKey: .failsBack) ?? false
        isClaim = try fields.decodeIfPresent(Bool.self, forKey: .isClaim)
        amounts = try fields.decodeIfPresent([String: Int].self, forKey: .amounts)
        capacities = try fields.decodeIfPresent([String: Int].self, forKey: .capacities)
    }

    package var separates: Bool { kind == .apart || kind == .racksApart }

    /// For a counted claim: how much more these VMs take than `host` has; nil for any other rule.
    package func excess(of vms: some Sequence<String>, on host: String) -> Int? {
        amounts.map { amounts in
            max(0, vms.reduce(0) { $0 + (amounts[$1] ?? 0) } - (capacities?[host] ?? .max))
        }
    }

    /// The hosts as `rule add` takes them, the first choice first.
    package var hostDescription: String {
        (hosts ?? [:]).sorted { ($1.value, $0.key) < ($0.value, $1.key) }
            .map { $0.value == 0 ? $0.key : "\($0.key):\($0.value)" }.joined(separator: ",")
    }

    /// What is wrong with the rule itself; nil if nothing is.
    package var defect: String? {
        if let twice = vms.first(where: { vm in vms.count { $0 == vm } > 1 }) {
            return "the rule '\(name)' names '\(twice)' twice"
        }
        let counts = Array((amounts ?? [:]).values) + (capacities ?? [:]).values
        guard counts.allSatisfy((0...1 << 40).contains) else {
            return "the rule '\(name)' has an impossible amount"
        }
        return (kind == .hosts) == (hosts?.isEmpty == false)
            ? nil : "the rule '\(name)' must name hosts if its kind is 'hosts', and only then"
    }
}

/// A rule that the running VMs do not follow.
package struct BrokenRule: Codable, Hashable, Sendable {
    package var name: String
    /// A whole sentence that names the rule.
    package var text: String

    package init(name: String, text: String) {
        self.name = name
        self.text = text
    }
}
