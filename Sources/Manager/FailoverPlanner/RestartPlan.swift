package import ManagerAPI
package import PoolModel

/// A VM for which no host was found, with each host's reason.
package struct UnplacedVM: Hashable, Sendable {
    package var name: String
    /// What the VM needs, in MiB.
    package var memoryMiB: Int
    /// One reason for each host that was looked at.
    package var refusals: [WaitReason.Refusal]
    /// The VMs that must start on one host with this VM; `memoryMiB` includes them.
    package var colocatedVMs: [String] = []

    package init(name: String, memoryMiB: Int, refusals: [WaitReason.Refusal]) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.refusals = refusals
    }

    /// The reason, with the first eight hosts; those that take VMs at all come first.
    package var reason: WaitReason {
        let isShort = refusals.count <= 8
        let shown =
            isShort
            ? refusals
            : refusals.filter { $0.obstacle.check != nil } + refusals.filter { $0.obstacle.check == nil }
        return .noHost(
            memoryMiB: memoryMiB,
            colocated: colocatedVMs,
            refusals: Array(shown.prefix(8)),
            others: max(0, refusals.count - 8)
        )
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
