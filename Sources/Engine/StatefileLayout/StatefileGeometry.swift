public import PoolModel

/// The layout of a statefile, computed from its size, the number of hosts and the block size (section 10).
///
/// | area | records | each |
/// |---|---|---|
/// | header | 1 | `headerBytes` |
/// | slots | one per host, contiguous: one read for all | `slotBytes` |
/// | ballots | `StatefileShape.ballotSubBlocks` per host, contiguous: one read for all | `ballotBytes` |
/// | parcels | a note and two configurations per host, if `hasConfiguration` | see `parcel(of:_:)` |
/// | pool records | `poolCopies` per host, if there is room | `poolCopyBytes` |
///
/// Every record starts and ends on a block boundary, so no two records share a block. Blocks have 4096 bytes.
/// They have 512 only if the larger layout does not fit and the device supports 512. Space after the last
/// area is unused.
public struct StatefileGeometry: BitwiseCopyable, Hashable, Sendable {
    /// How many rows the host table has, 1 to 64.
    public let hostCount: Int
    /// The unit of every write: 4096 or 512 bytes.
    public let blockBytes: Int
    /// The size of the device for which this was computed.
    public let deviceBytes: Int
    /// The size of the header.
    public let headerBytes: Int
    /// The size of one slot.
    public let slotBytes: Int
    /// The size of one ballot sub-block.
    public let ballotBytes: Int
    /// The size of one copy of a host's pool record; 0 when there is no room for pool records.
    public let poolCopyBytes: Int

    /// The size of one copy of the pool configuration; 0 if the statefile holds none.
    public let configurationBytes: Int

    /// The block sizes to try, best first.
    public static let blockSizes = [4096, 512]
    /// How many copies of its pool record a host rotates through ([REC-1] requires at least 4).
    public static let poolCopies = 4
    /// The smallest useful size of a copy; with less room there are no pool records.
    public static let smallestPoolCopyBytes = 16 << 10
    /// The maximum size of a copy unless the operator asks for more; four hold about 10,000 libvirt VMs.
    public static let largestPoolCopyBytes = 1 << 20
    /// The sizes that the operator may ask for.
    public static let poolCopyLimits = largestPoolCopyBytes...4 << 20

    /// Computes the geometry for a device that accepts writes in multiples of `smallestBlockBytes`.
    public init(
        deviceBytes: Int,
        hostCount: Int,
        smallestBlockBytes: Int,
        poolCopyLimit: Int = largestPoolCopyBytes
    ) throws(StatefileGeometryError) {
        guard let least = StatefileGeometry.blockSizes.last(where: { $0 >= smallestBlockBytes }) else {
            throw .unusableBlockSize(smallestBlockBytes)
        }
        for block in StatefileGeometry.blockSizes where block > least {
            if let geometry = try? StatefileGeometry(
                deviceBytes: deviceBytes,
                hostCount: hostCount,
                blockBytes: block,
                poolCopyLimit: poolCopyLimit
            ) {
                self = geometry
                return
            }
        }
        try self.init(
            deviceBytes: deviceBytes,
            hostCount: hostCount,
            blockBytes: least,
            poolCopyLimit: poolCopyLimit
        )
    }

    /// The geometry with blocks of exactly `blockBytes`.
    public init(
        deviceBytes: Int,
        hostCount: Int,
        blockBytes: Int,
        hasConfiguration: Bool = false,
        poolCopyLimit: Int = largestPoolCopyBytes
    ) throws(StatefileGeometryError) {
        guard (1...HostIndex.limit).contains(hostCount) else { throw .unusableHostCount(hostCount) }
        guard StatefileGeometry.blockSizes.contains(blockBytes) else { throw .unusableBlockSize(blockBytes) }
        guard !hasConfiguration || blockBytes == 4096 else { throw .unusableBlockSize(blockBytes) }
        self.hostCount = hostCount
        self.blockBytes = blockBytes
        self.deviceBytes = deviceBytes
        func inBlocks(_ bytes: Int) -> Int { (bytes + blockBytes - 1) / blockBytes * blockBytes }
        headerBytes = inBlocks(HeaderFormat.byteCount(hostCount: hostCount))
        slotBytes = inBlocks(SlotFormat.byteCount(hostCount: hostCount))
        ballotBytes = inBlocks(BallotFormat.byteCount(hostCount: hostCount))
        configurationBytes = hasConfiguration ? inBlocks((32 << 10) + hostCount * 1536) : 0
        let parcelBytes = hasConfiguration ? blockBytes + 2 * configurationBytes : 0
        let rowBytes = slotBytes + StatefileShape.ballotSubBlocks * ballotBytes + parcelBytes
        let needed = headerBytes + hostCount * rowBytes
        guard deviceBytes >= needed else {
            throw .tooSmall(
                deviceBytes: deviceBytes,
                neededBytes: needed,
                hostCount: hostCount,
                blockBytes: blockBytes
            )
        }
        let room =
            (deviceBytes - needed) / (hostCount * StatefileGeometry.poolCopies) / blockBytes * blockBytes
        let isUseful = room >= StatefileGeometry.smallestPoolCopyBytes
        let limits = StatefileGeometry.poolCopyLimits
        let limit = min(max(poolCopyLimit, limits.lowerBound), limits.upperBound) / blockBytes * blockBytes
        poolCopyBytes = isUseful ? min(room, limit) : 0
    }

    /// The recommended size of a new statefile, which gives every host full-size pool record copies.
    public static func recommendedBytes(
        hostCount: Int,
        hasConfiguration: Bool = false,
        poolCopyLimit: Int = largestPoolCopyBytes
    ) throws(StatefileGeometryError) -> Int {
        try StatefileGeometry(
            deviceBytes: .max / 2,
            hostCount: hostCount,
            blockBytes: 4096,
            hasConfiguration: hasConfiguration,
            poolCopyLimit: poolCopyLimit
        ).usedBytes
    }

    /// The most hosts for which a device has room, with a pool configuration and useful pool records.
    public static func hostCapacity(deviceBytes: Int) -> Int? {
        [64, 32, 16, 8, 4].first { rows in
            let geometry = try? StatefileGeometry(
                deviceBytes: deviceBytes,
                hostCount: rows,
                blockBytes: 4096,
                hasConfiguration: true
            )
            return geometry?.poolCopyBytes ?? 0 >= 128 << 10
        }
    }

    /// Whether the pool configuration is on the statefile, so that hosts can be added and removed.
    public var hasConfiguration: Bool { configurationBytes > 0 }

    /// The bytes of all notes; empty without a pool configuration.
    public var noteArea: Range<Int> {
        let start = ballotArea.upperBound
        return start..<start + (hasConfiguration ? hostCount * blockBytes : 0)
    }

    /// The bytes of all copies of the pool configuration.
    private var configurationArea: Range<Int> {
        noteArea.upperBound..<noteArea.upperBound + hostCount * 2 * configurationBytes
    }

    /// The bytes of one of `host`'s parcels; the statefile must have a pool configuration.
    public func parcel(of host: HostIndex, _ place: ParcelPlace) -> Range<Int> {
        check(host)
        switch place {
        case .note: return part(host.row, of: noteArea, size: blockBytes)
        case .decided: return part(host.row * 2, of: configurationArea, size: configurationBytes)
        case .proposed: return part(host.row * 2 + 1, of: configurationArea, size: configurationBytes)
        }
    }

    /// The bytes of the header.
    public var headerArea: Range<Int> { 0..<headerBytes }

    /// The bytes of all slots.
    public var slotArea: Range<Int> { headerBytes..<headerBytes + hostCount * slotBytes }

    /// The size of one host's ballot sub-blocks.
    public var ballotRowBytes: Int { StatefileShape.ballotSubBlocks * ballotBytes }
    /// The bytes of all ballot sub-blocks.
    public var ballotArea: Range<Int> {
        let start = slotArea.upperBound
        return start..<start + hostCount * StatefileShape.ballotSubBlocks * ballotBytes
    }

    /// The bytes of all pool records; empty when there is no room for them.
    public var poolArea: Range<Int> {
        let start = configurationArea.upperBound
        return start..<start + hostCount * StatefileGeometry.poolCopies * poolCopyBytes
    }

    /// Whether there is room for pool records.
    public var hasPoolRecords: Bool { poolCopyBytes > 0 }

    /// How many bytes from the start are used.
    public var usedBytes: Int { poolArea.upperBound }

    /// The bytes of `host`'s slot.
    public func slot(of host: HostIndex) -> Range<Int> {
        check(host)
        return part(host.row, of: slotArea, size: slotBytes)
    }

    /// The bytes of one of `host`'s ballot sub-blocks.
    public func ballot(of host: HostIndex, subBlock: Int) -> Range<Int> {
        check(host)
        precondition(subBlock >= 0, "a sub-block index is not negative")
        precondition(subBlock < StatefileShape.ballotSubBlocks, "a sub-block index is in range")
        return part(host.row * StatefileShape.ballotSubBlocks + subBlock, of: ballotArea, size: ballotBytes)
    }

    /// The bytes of one copy of `host`'s pool record; nil when there is no room for pool records.
    public func poolRecord(of host: HostIndex, copy: Int) -> Range<Int>? {
        check(host)
        precondition(copy >= 0, "a copy index is not negative")
        precondition(copy < StatefileGeometry.poolCopies, "a copy index is in range")
        guard hasPoolRecords else { return nil }
        return part(host.row * StatefileGeometry.poolCopies + copy, of: poolArea, size: poolCopyBytes)
    }

    private func part(_ index: Int, of area: Range<Int>, size: Int) -> Range<Int> {
        let start = area.lowerBound + index * size
        precondition(start + size <= area.upperBound, "a record lies inside its area")
        return start..<start + size
    }

    func check(_ host: HostIndex) {
        precondition(host.row < hostCount, "a host of the statefile is in its host table")
    }
}

/// Why a statefile cannot be laid out.
public enum StatefileGeometryError: Error, BitwiseCopyable, Hashable, CustomStringConvertible {
    /// The device has less room than the hosts need.
    case tooSmall(deviceBytes: Int, neededBytes: Int, hostCount: Int, blockBytes: Int)
    /// The pool has no host, or more than 64.
    case unusableHostCount(Int)
    /// The device requires blocks larger than 4096 bytes, or the format does not support this block size.
    case unusableBlockSize(Int)

    /// The error message, including the remedy.
    public var description: String {
        switch self {
        case .tooSmall(let device, let needed, let hosts, let block):
            "the statefile is too small: it has \(device) bytes, and \(hosts) hosts need \(needed) bytes "
                + "in blocks of \(block) bytes; nothing was written; enlarge it or list fewer hosts"
        case .unusableHostCount(let count):
            "a statefile holds 1 to \(HostIndex.limit) hosts, not \(count); nothing was written; "
                + "correct the host list"
        case .unusableBlockSize(let bytes):
            "a statefile has blocks of 4096 or 512 bytes, but the device needs \(bytes); nothing was "
                + "written; use a device with a logical block size of at most 4096 bytes"
        }
    }
}
