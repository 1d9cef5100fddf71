import ByteFormat
import FoundationEssentials
import Glibc
import LinuxPlatform
import PoolModel
import Statefile
import StatefileLayout

/// The location of a new statefile, which is inspected before anything is written.
struct FormatTarget {
    let path: String
    /// Whether unknown data may be overwritten.
    var wipes = false
    var confirmation: Confirmation
    /// A statefile of this very pool may be replaced, even while it is in use.
    var isForRecovery = false

    /// The size of the file to create; nil if the target exists or can only be a device.
    func sizeOfNewFile(_ source: StatefileSource, _ plan: StatefilePlan) throws(StatefileError) -> Int? {
        switch source.address {
        case .iscsi: return nil
        case .path(let path):
            if !isToBeMade(source) || path.hasPrefix("/dev/") { return nil }
        case .nfs, .rados: break
        }
        return try StatefileFormatter.recommendedBytes(for: plan)
    }

    /// Whether the target is a path to a missing or empty file.
    private func isToBeMade(_ source: StatefileSource) -> Bool {
        guard let path = source.address.path else { return false }
        do throws(SystemError) {
            let status = try FileStatus.of(path)
            return status.kind == .regular && status.byteCount == 0
        } catch {
            return error.code == 2
        }
    }

    /// Inspects the existing content, asks for confirmation if needed, and refuses to destroy unknown data.
    ///
    /// `plan` then says what was found, and whether it may be destroyed.
    func inspect(
        _ source: StatefileSource,
        for plan: inout StatefilePlan,
        authenticator: inout some MessageAuthenticator & ~Copyable
    ) throws {
        if let obstacle = source.cephObstacle {
            throw CommandFailure(.notWritten, "\(obstacle); nothing was written")
        }
        plan.inspectedContent = .empty
        guard !isToBeMade(source) else { return }
        var device = try source.device(for: StatefileUse(.read, .tool))
        guard try isThere(&device) else { return }
        let content = try device.recognise(until: ToolTimeouts.deadline)
        switch content {
        case .empty:
            return
        case .ready(let header):
            if isForRecovery {
                guard
                    (try? device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline))
                        == nil
                else { break }
                // Refuse another pool's statefile without --wipe: it may hold the only record of its VMs.
                if !wipes { try refuse("the statefile of another pool") }
            }
            let name =
                "the statefile of pool \(header.generation.uuid) of \(header.hostList)"
            guard try !isInUse(&device, header.geometry) else {
                throw CommandFailure(
                    .notWritten,
                    "\(path) is the statefile of a running pool; nothing was written. To add this host to that pool,"
                        + " run 'holdfast pool tokens new' on one of its hosts, and then here the 'holdfast pool join'"
                        + " command that it prints. If this host is in that pool, see 'holdfast status'. Otherwise"
                        + " name another place"
                )
            }
            try confirmation.ask("\(path) is \(name). Its liveset, VMs and history will be gone.")
        case .unfinishedFormat:
            try confirmation.ask("\(path) is a statefile whose format was interrupted.")
        case .damaged(let cause):
            try confirmation.ask(
                "\(path) is a statefile with a damaged header (\(RejectionWords.of(cause))). All of it will be gone."
            )
        case .newerFormat:
            try refuse("a statefile of a newer Holdfast")
        case .foreign where try isForRecovery && hasOnlyLostItsHeader(&device): break
        case .foreign:
            try refuse("data that is not a statefile, such as a file system or a partition table")
        }
        plan.inspectedContent = content
        plan.mayDestroyContent = true
    }

    /// Whether the header is zeros, and is followed by a slot that a running host has written since.
    private func hasOnlyLostItsHeader(_ device: inout TransportDevice) throws(StatefileError) -> Bool {
        let count = min(StatefileRecognition.bytesToRead, device.facts.byteCount / 4096 * 4096)
        var first = AlignedBuffer(minimumByteCount: count)
        try device.read(offsetBytes: 0, byteCount: count, into: &first, until: ToolTimeouts.deadline)
        return first.withBytes(in: 0..<count) { StatefileRecognition.isWipedStatefile($0) }
    }

    private func refuse(_ content: String) throws(CommandFailure) {
        guard wipes else {
            throw CommandFailure(
                .notWritten,
                "\(path) holds \(content); nothing was written. Inspect it with 'blkid \(path)' and 'wipefs"
                    + " \(path)'; to overwrite it, pass --wipe"
            )
        }
        try confirmation.ask("\(path) holds \(content). It will be destroyed.")
    }

    /// Opens the device; false if the transport reports that it does not exist.
    private func isThere(_ device: inout TransportDevice) throws(StatefileError) -> Bool {
        do throws(StatefileError) {
            _ = try device.open(until: ToolTimeouts.deadline)
            return true
        } catch {
            guard case .cannotOpen(let cause) = error, cause.code == 2,
                [.nfs, .rados].contains(device.facts.kind)
            else {
                throw error
            }
            return false
        }
    }

    /// Whether a slot changes within a little more than the longest round interval.
    private func isInUse(_ device: inout TransportDevice, _ geometry: StatefileGeometry) throws -> Bool {
        guard geometry.slotArea.upperBound <= device.facts.byteCount else { return false }
        let before = try fingerprint(&device, geometry)
        for _ in 0..<12 {
            usleep(250_000)
            if try fingerprint(&device, geometry) != before { return true }
        }
        return false
    }

    private func fingerprint(
        _ device: inout TransportDevice,
        _ geometry: StatefileGeometry
    ) throws(StatefileError) -> UInt64 {
        let area = geometry.slotArea
        var slots = AlignedBuffer(minimumByteCount: area.count)
        try device.read(
            offsetBytes: area.lowerBound,
            byteCount: area.count,
            into: &slots,
            until: ToolTimeouts.deadline
        )
        return slots.withBytes(in: 0..<area.count) { Fingerprint.of($0) }
    }
}
