package import PoolModel

/// Why one host cannot take one VM.
package enum HostRefusal: Hashable, Sendable {
    /// The VM is larger than what is left there.
    case notEnoughMemory(host: String, freeMiB: Int)
    /// Another reason rules the host out, such as a recent failed start or missing storage.
    case barred(host: String, reason: String)

    /// The host and its reason: `lab2 has 300 MiB free`.
    package var sentence: String {
        switch self {
        case .notEnoughMemory(let host, let free): "\(host) has \(max(free, 0)) MiB free"
        case .barred(let host, let reason): "\(host): \(reason)"
        }
    }
}

/// A VM for which no host was found, with each host's reason.
package struct UnplacedVM: Hashable, Sendable {
    package var name: String
    /// What the VM needs, in MiB.
    package var memoryMiB: Int
    /// One reason for each host that was looked at.
    package var refusals: [HostRefusal]
    /// The VMs that must start on one host with this VM; `memoryMiB` includes them.
    package var mates: [String] = []

    package init(name: String, memoryMiB: Int, refusals: [HostRefusal]) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.refusals = refusals
    }

    /// The first word of each `sentence`, by which the simulator recognises it in the pool record.
    package static let firstWord = "needs"

    /// The whole reason: `needs 512 MiB; lab2 has 300 MiB free, lab3: its start failed there a moment ago`.
    package var sentence: String {
        guard !refusals.isEmpty else {
            return "\(Self.firstWord) \(memoryMiB) MiB; no host can take VMs at the moment"
        }
        let group = mates.isEmpty ? "" : " together with \(mates.joined(separator: ", "))"
        return "\(Self.firstWord) \(memoryMiB) MiB\(group); "
            + refusals.map(\.sentence).joined(separator: ", ")
    }
}

/// Which VM goes where.
package struct RestartPlan: Hashable, Sendable {
    /// The host of each placed VM, by the VM's name.
    package var placements: [String: HostIndex]
    /// The VMs that fit nowhere, in the order in which they were tried.
    package var unplaced: [UnplacedVM]

    package init(placements: [String: HostIndex] = [:], unplaced: [UnplacedVM] = []) {
        self.placements = placements
        self.unplaced = unplaced
    }
}
