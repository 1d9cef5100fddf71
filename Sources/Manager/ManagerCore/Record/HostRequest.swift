package import ManagerAPI
package import PoolModel

/// What an operator asks of other hosts, through the manager of any host.
///
/// The request stands in the asking host's report until its addressees have answered, or until its deadline.
/// Each `HostAnswer` stands for as long as the request does. The master's answer is part of the pool record,
/// and is written together with its effect, so a new master never applies a request again. Every other
/// addressee answers in its own report.
package struct HostRequest: Codable, Hashable, Sendable {
    /// What is asked.
    package enum Kind: Codable, Hashable, Sendable {
        /// Put a VM under the pool's management.
        case register(Registration)
        /// Change its settings.
        case set(VMSettingsChange)
        /// Start it, optionally on a given host.
        case start(name: String, host: Int?, overrides: StartOverrides? = nil)
        /// Stop it; `isForced` skips the guest's shutdown.
        case stop(name: String, isForced: Bool)
        /// Forget it; it must be off.
        case remove(name: String)
        /// Move it while it runs; to the best place unless the operator names one.
        case move(name: String, host: Int?)
        /// Change the pool's settings.
        case pool(PoolSettingsChange)
        /// Take a host into maintenance, or end that.
        case maintenance(MaintenanceRequest)
        /// Import VMs and settings from a backup.
        case restore(PoolBackup)
        /// Another version has asked for something that this one cannot read; it is refused.
        case unknown(name: String)
        /// Something that hosts do themselves, without the pool record.
        case task(HostTask)

        // An earlier version misses `_0` and refuses the change. It would otherwise accept it without effect.
        // swift-format-ignore: NoLeadingUnderscores, AlwaysUseLowerCamelCase
        private enum PoolCodingKeys: String, CodingKey { case _0 = "change" }
    }

    /// Who answers.
    package enum Addressee: Hashable, Sendable {
        case master
        case everyHost
        case host(String)
        /// This host's own loop, for its hypervisor's hook.
        case hook
    }

    // Only the asking host can read its own boot clock, so `askedAt` is not written.
    private enum CodingKeys: String, CodingKey { case id, by, kind }

    /// Unique: host, run of its manager, count.
    package var id: String
    /// Who asks, for the ledger.
    package var by: String
    /// The requested operation.
    package var kind: Kind
    /// When the operator asked; known only on the asking host.
    package var askedAt = MonotonicInstant.distantPast

    package init(id: String, by: String, kind: Kind, askedAt: MonotonicInstant = .distantPast) {
        self.id = id
        self.by = by
        self.kind = kind
        self.askedAt = askedAt
    }

    package var addressee: Addressee {
        guard case .task(let task) = kind else { return .master }
        return switch task {
        case .audit, .trial, .unknown: .everyHost
        case .protection(let request): .host(request.host)
        case .standIn(_, let host): host.map { .host($0) } ?? .everyHost
        case .handStart: .hook
        }
    }

    /// When the asking host withdraws it; a pool can be without a master for minutes.
    package var deadline: MonotonicInstant { askedAt + .seconds(addressee == .master ? 600 : 60) }

    func isMeant(for host: String) -> Bool { addressee == .everyHost || addressee == .host(host) }

    /// The VM concerned, or "(pool)" if there is none.
    package var vm: String {
        switch kind {
        case .register(let registration): registration.name
        case .set(let settings): settings.name
        case .start(let name, _, _): name
        case .stop(let name, _): name
        case .remove(let name): name
        case .move(let name, _): name
        case .pool, .maintenance, .restore, .unknown, .task: "(pool)"
        }
    }

    var isTrial: Bool { if case .pool(let change) = kind { change.isTrial == true } else { false } }

    /// The VM that must already exist; nil if the request needs none.
    var presupposed: String? {
        switch kind {
        case .set, .start, .stop, .remove, .move: vm
        case .register, .pool, .maintenance, .restore, .unknown, .task: nil
        }
    }
}

extension HostRequest {
    private struct TextKey: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    /// Reads a request of any version, so that a new kind does not make its sender's report unreadable.
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(String.self, forKey: .id)
        by = try fields.decode(String.self, forKey: .by)
        if let known = try? fields.decode(Kind.self, forKey: .kind) {
            kind = known
            return
        }
        // An enumeration is an object with the name of its case as the only key.
        let cases = try fields.nestedContainer(keyedBy: TextKey.self, forKey: .kind)
        guard
            let values = try? cases.nestedContainer(
                keyedBy: TextKey.self,
                forKey: TextKey(stringValue: "task")
            )
        else {
            kind = .unknown(name: cases.allKeys.first?.stringValue ?? "")
            return
        }
        let tasks = try values.nestedContainer(keyedBy: TextKey.self, forKey: TextKey(stringValue: "_0"))
        kind = .task(.unknown(name: tasks.allKeys.first?.stringValue ?? ""))
    }

    /// Why a request that this version cannot read is refused.
    static func refusal(ofUnknown name: String, by host: String) -> String {
        "\(host) runs Holdfast \(HoldfastVersion.text), which does not know the request '\(name.prefix(40))';"
            + " nothing was changed. Run the same version on all hosts ('holdfast pool versions')"
    }
}

/// A host's maintenance, begun or ended.
package struct MaintenanceRequest: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    /// True begins maintenance; false ends it.
    package var isOn: Bool
    /// When maintenance ends, migrate the evacuated VMs back.
    package var movesBack = false
    /// For a shutdown: the boot that ends.
    package var endingBoot: String?
    /// Only notes that the host is switched off.
    package var confirmsOff: Bool?
    /// For a verification of its fence agents: it is emptied, and stays a member.
    package var staysMember: Bool?
    /// The host may go although Ceph cannot do without it.
    package var ignoresCeph: Bool?

    /// VMs that cannot migrate are shut down, and restarted on other hosts.
    package var restarts: Bool?
    /// It is about all hosts of `boots`, and `host` only asks.
    package var poolShutdown: PoolShutdown?
    /// By row: the present boot of each host that runs.
    package var boots: [Int: String]?

    /// Creates a request for `host`.
    package init(host: Int, isOn: Bool) {
        self.host = host
        self.isOn = isOn
    }
}

/// What a host is asked to do itself.
package enum HostTask: Codable, Hashable, Sendable {
    /// Measure itself and its way to the others, for `pool check`.
    case audit
    /// Test another statefile, for `statefile move`.
    case trial(StatefileTrial)
    /// Protect or release some of its VMs.
    case protection(ProtectionRequest)
    /// Start a stand-in for a VM, on one host or on all.
    case standIn(uuid: String, host: String?)
    /// Say whether its hypervisor may start a VM. This request never leaves the host.
    case handStart(StartAttempt)
    /// Another version has asked for something that this one cannot read; it is refused.
    case unknown(name: String)
}
