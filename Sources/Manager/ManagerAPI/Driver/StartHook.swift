package import PoolModel

/// The libvirt hook, which asks the manager before each emulator begins.
package enum StartHook {
    /// Where libvirt looks for the hook.
    package static let path = "/etc/libvirt/hooks/qemu.d/holdfast"
    /// What the hook shares with the manager and `vm allow-start` during one boot.
    package static let directory = "/run/libvirt/holdfast"
    /// The manager refuses a start that it has not admitted within this time.
    package static let decisionLimit = TimeSpan.seconds(6)
    /// The hook gives up after this time; libvirt lists no domain while it waits.
    package static let limit = TimeSpan.seconds(8)
    /// The same two limits for a start that lacks nothing but its open mirror.
    package static let mirrorDecisionLimit = TimeSpan.seconds(30)
    package static let mirrorLimit = TimeSpan.seconds(31)
    /// How long the manager has to object to a domain that the hook has found unrelated to the pool.
    package static let unrelatedLimit = TimeSpan.seconds(1)
    /// The UUID of the domain that `pool check` tries to start.
    package static let probeUUID = "686f6c64-6661-4374-8000-70726f626521"
    /// How the manager refuses that start.
    package static let probeRefusal = "the Holdfast hook is active"

    /// What the hook itself finds out about a domain, from the lists that the manager has left.
    package enum Finding: Hashable, Sendable {
        /// The domain is proved to touch no disk of the pool.
        case unrelated
        case poolVM
        /// The domain's `disk` is, or may be, a disk of the pool's VM `vm`.
        case sharesDisk(String, vm: String)
        /// There is no proof, for this reason.
        case unknown(String)
    }

    /// Whether an emulator may begin although the manager has not admitted it ([OWN-2]).
    ///
    /// `hasObjected` says that the manager's last word was "not yet". `isAllowed` is as in `StartAttempt`.
    package static func admitsUnanswered(
        _ finding: Finding,
        hasObjected: Bool,
        isAllowed: Bool,
        mutation: Mutation = Mutation()
    ) -> Bool {
        if mutation.silenceAdmits { return finding != .poolVM }
        return !hasObjected && (finding == .unrelated || isAllowed)
    }
}

/// The disks of the pool's VMs, as one host's hook knows them.
package struct GuardedDisks: Codable, Hashable, Sendable {
    package struct Disk: Codable, Hashable, Sendable {
        package var key: DiskKey
        package var use: GuestNeeds.DiskUse
        /// The name of the disk's VM.
        package var vm: String

        package init(_ key: DiskKey, use: GuestNeeds.DiskUse, vm: String) {
            self.key = key
            self.use = use
            self.vm = vm
        }
    }

    /// The row of the hook's host.
    package var host: Int
    package var all: [Disk]

    package init(host: Int, all: [Disk]) {
        self.host = host
        self.all = all
    }
}
