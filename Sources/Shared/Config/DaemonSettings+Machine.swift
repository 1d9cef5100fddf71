package import DaemonAPI
package import LinuxPlatform
import LivesetEngine
import PoolModel

extension HeartbeatNetwork {
    /// The interface that has this host's address now.
    package func interface(among own: OwnPorts?) -> String? {
        own?.port(having: bind.address.bytes, zone: bind.address.zone)
    }

    /// The physical ports whose carrier counts; nil if they must be found and the address is on no interface.
    package func ports(among own: OwnPorts?) -> [String]? {
        findsPorts ? interface(among: own).map { PhysicalPorts.below($0) } : interfaces
    }
}

// What distinguishes this machine from a clone of its disk ([INC-2]).
extension DaemonSettings {
    /// Placeholder UUIDs in the firmware of many boards.
    private static let commonUUIDs: Set<String> = ["03000200040005000006000700080009"]

    /// The board's UUID; nil if there is none, or many boards share it.
    package static func hardwareUUID(in file: String) -> String? {
        guard let line = SmallFile.firstLine(of: file) else { return nil }
        let digits = line.lowercased().filter(\.isHexDigit)
        return digits.count < 16 || Set(digits).count <= 4 || commonUUIDs.contains(digits) ? nil : digits
    }

    /// The board's UUID, or else the permanent addresses of the cards that carry heartbeats; nil for neither.
    ///
    /// Other cards are left out: that of a management controller can have the same address in every server.
    package var machineProof: String? {
        if let uuid = Self.hardwareUUID(in: host.hardwareIDFile) { return uuid }
        let own = try? OwnPorts()
        let ports = heartbeat.networks.compactMap { $0.interface(among: own) }.flatMap {
            PhysicalPorts.below($0)
        }
        let addresses = Set(ports.compactMap(PhysicalPorts.permanentAddress)).sorted()
        return addresses.isEmpty ? nil : addresses.map { "mac-" + $0 }.joined(separator: " ")
    }

    /// Whether `proof` was taken on this machine; one of its cards is enough, with or without an address.
    package func isThisMachine(_ proof: String) -> Bool {
        let cards = ((try? OwnPorts())?.names ?? []).compactMap(PhysicalPorts.permanentAddress)
        let marks =
            cards.map { "mac-" + $0 } + [Self.hardwareUUID(in: host.hardwareIDFile)].compactMap(\.self)
        return proof.split(separator: " ").contains { marks.contains(String($0)) }
    }

    /// The warning for a host whose `machineProof` is nil.
    package var missingMachineProof: String {
        "\(host.hardwareIDFile) holds no usable UUID, and no card below a heartbeat network has a permanent MAC"
            + " address: this host cannot be told from a clone"
    }
}

extension DaemonSettings {
    /// What this host survives in a pool of that size ([FAULT-1], [FAULT-2], [FAULT-4], [FAULT-11]).
    package func outageLimits(hostCount: Int) -> OutageLimits {
        let times = timing.derived
        let limit = max(policy.channelLimit, times.grace)
        // The last sign before the outage is up to an interval old, and the first one after it takes as long.
        let slack = times.heartbeatInterval * 2
        let storage =
            policy.onStorageLoss == .fence
            ? times.grace : min(policy.storageLossLimit, hostCount > 2 ? .forever : limit)
        var limits = OutageLimits(
            bothSeconds: Int(times.stallWithoutMajority.inSeconds),
            heartbeatSeconds: Int((limit - slack).inSeconds),
            cableSeconds: Int((min(limit, xapi == nil ? times.certainlyDead : limit) - slack).inSeconds),
            storageSeconds: storage == .forever ? nil : Int((storage - slack).inSeconds)
        )
        limits.gated = OutageLimits.Gated(
            bothSeconds: Int(times.freeCut(isGated: true).inSeconds),
            isolationSeconds: Int(policy.isolationLimit.inSeconds)
        )
        return limits
    }
}
