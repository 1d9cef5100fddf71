import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel

/// The on-disk record of a domain that this manager started, received or adopted.
///
/// It is written before the domain is created and removed after it ends. A restarted manager therefore knows
/// what may be running, even if libvirt does not answer.
struct DomainRecord: Hashable, Sendable {
    /// How far the domain's start had come.
    enum Phase: String {
        /// The domain may have been resumed.
        case starting
        case running
        /// The domain was expected from another host.
        case incoming
    }
    var name: String
    var uuid: String
    var boot: String
    var orderID: String
    var incarnation: IncarnationNumber
    var memoryMiB: Int
    var startedAt: MonotonicInstant
    var phase: Phase
    /// The domain's emulator; nil while it is not known.
    var process: ProcessIdentity?
    /// When the domain's migration began; nil if there was none or it failed.
    var sentAt: MonotonicInstant?
    /// Where the domain's emulator may have written.
    var routes = WriteRoutes()

    /// The files with the domain's UEFI variables and TPM state.
    var firmware: [String] = []

    /// The longest that a live migration may take.
    private static let longestMove = TimeSpan.seconds(3600)

    /// Whether the pool ordered the domain's migration, possibly through an earlier run of the manager.
    func isSent(_ now: MonotonicInstant) -> Bool {
        sentAt.map { now - $0 < DomainRecord.longestMove } ?? false
    }
}

extension DomainRecord {
    /// The domain `uuid` that is made or expected by `order` from now on.
    init(_ order: GuestSpec, uuid: String, boot: String, now: MonotonicInstant, phase: Phase) {
        self.init(
            name: order.name,
            uuid: uuid,
            boot: boot,
            orderID: order.orderID,
            incarnation: order.incarnation,
            memoryMiB: order.memoryMiB,
            startedAt: now,
            phase: phase,
            process: nil
        )
        if let domain = try? DomainXML(order.definition) { routes.update(domain, volumes: [:]) }
    }
}

/// The files of the domains: one each, `UUID.domain` in the guest directory.
struct DomainFiles {
    let directory: String

    private func file(_ name: String) -> OwnFile {
        OwnFile(directory: directory, name: name + ".domain", kind: "holdfast-domain 1")
    }

    func names() throws(HypervisorError) -> [String] {
        do {
            let all = try Directory.names(in: directory)
            return all.filter { $0.hasSuffix(".domain") && !$0.hasPrefix(".") }.map { String($0.dropLast(7)) }
                .sorted()
        } catch {
            throw .unusable("the guest directory \(directory) cannot be read; create it, for root only")
        }
    }

    /// Writes and syncs.
    func write(_ record: DomainRecord) throws(HypervisorError) {
        var pairs = [
            ("name", String(record.name.unicodeScalars.filter { $0.value >= 0x20 })), ("uuid", record.uuid),
            ("boot", record.boot), ("intent", record.orderID),
            ("incarnation", "\(record.incarnation.rawValue)"), ("memory-mib", "\(record.memoryMiB)"),
            ("started-ns", "\(record.startedAt.nanoseconds)"), ("phase", record.phase.rawValue),
        ]
        if let process = record.process {
            pairs += [("pid", "\(process.pid)"), ("start-ticks", "\(process.startTicks)")]
        }
        if let sentAt = record.sentAt { pairs.append(("sent-ns", "\(sentAt.nanoseconds)")) }
        if record.routes.usesSockets {
            pairs.append(("network-disk", record.routes.avoidsHostPorts ? "other-ports" : "yes"))
        }
        if record.routes.usesIOUring { pairs.append(("io-uring", "yes")) }
        let paths = record.routes.paths.filter { $0.utf8.allSatisfy { $0 >= 0x20 } }
        pairs += paths.sorted().enumerated().map { ("disk-\($0)", $1) }
        pairs += record.firmware.enumerated().map { ("firmware-\($0)", $1) }
        do throws(OwnFileError) {
            try file(record.uuid).write(pairs)
        } catch {
            throw .failed(name: record.name, reason: "its runtime file: \(error)")
        }
    }

    /// Reads the file of `name`; nil when it is damaged or not there.
    func read(_ name: String) -> DomainRecord? {
        guard let pairs = try? file(name).read(), let name = pairs["name"], let uuid = pairs["uuid"],
            let boot = pairs["boot"], let orderID = pairs["intent"],
            let incarnation = pairs["incarnation"].flatMap({ UInt32($0) }),
            let memory = pairs["memory-mib"].flatMap({ Int($0) }),
            let started = pairs["started-ns"].flatMap({ Int64($0) }),
            let phase = pairs["phase"].flatMap({ DomainRecord.Phase(rawValue: $0) })
        else { return nil }
        var process: ProcessIdentity?
        if let pid = pairs["pid"].flatMap({ Int32($0) }), pid > 1,
            let ticks = pairs["start-ticks"].flatMap({ UInt64($0) })
        {
            process = ProcessIdentity(pid: pid, startTicks: ticks)
        }
        var routes = WriteRoutes()
        routes.usesSockets = pairs["network-disk"] != nil
        routes.avoidsHostPorts = pairs["network-disk"] == "other-ports"
        routes.usesIOUring = pairs["io-uring"] != nil
        routes.paths = Set(pairs.filter { $0.key.hasPrefix("disk-") }.values)
        return DomainRecord(
            name: name,
            uuid: uuid,
            boot: boot,
            orderID: orderID,
            incarnation: IncarnationNumber(incarnation),
            memoryMiB: memory,
            startedAt: MonotonicInstant(nanoseconds: started),
            phase: phase,
            process: process,
            sentAt: pairs["sent-ns"].flatMap { Int64($0) }.map { MonotonicInstant(nanoseconds: $0) },
            routes: routes,
            firmware: pairs.filter { $0.key.hasPrefix("firmware-") }.sorted { $0.key < $1.key }.map(\.value)
        )
    }

    /// Removes the file; if it reappears after a crash, it only describes a domain that has ended.
    func remove(_ name: String) { try? SmallFile.remove(file(name).path) }
}
