package import ByteFormat
package import PoolModel
package import StatefileLayout

/// The storage for a statefile, over any transport.
///
/// One thread at a time uses it. Every call may block until its deadline, or, for files and block devices, as
/// long as the kernel does. Reads come from the medium, and a write is on the medium when the call returns.
/// After an error the device is closed, and `open` reconnects.
///
/// *Late writes.* A failed call may have issued a write that lands later. The device counts these in
/// `lateWrites`. The caller must not write to the same place again until `settle` or `open` has found that
/// none can still land ([VIEW-3]).
package protocol StatefileDevice: ~Copyable {
    /// Where the statefile is, for messages; without secrets.
    var place: String { get }
    /// The properties found by the last `open`; zeros before the first.
    var facts: DeviceFacts { get }
    /// The paths to the medium, for status; the list never changes.
    var paths: [PathFigures] { get }
    /// Writes whose outcome is unknown.
    var lateWrites: LateWrites { get }
    /// Whether opening ends the session that another process of this host has under the same name.
    ///
    /// If so, the device must not be opened until the former process is gone.
    var endsFormerSession: Bool { get }
    /// A path over which a write of a former process or boot may still land, if any ([VIEW-3]).
    var pathOfFormerWrites: String? { get }

    /// Opens the device if necessary; true means that it was newly opened and its content must be checked.
    mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool
    mutating func close()
    /// Makes the next `open` end this host's other sessions again; `pathOfFormerWrites` shows what is left.
    mutating func resetTakeover()
    /// Reads `byteCount` bytes at `offsetBytes` to the start of `buffer`.
    mutating func read(
        offsetBytes: Int,
        byteCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError)
    /// Writes the first `byteCount` bytes of `buffer` at `offsetBytes`.
    mutating func write(
        _ buffer: borrowing AlignedBuffer,
        byteCount: Int,
        offsetBytes: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError)
    /// Reads the ballot sub-blocks of the first rows, in their order, to the start of `buffer`.
    mutating func readBallots(
        _ geometry: StatefileGeometry,
        rowCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError)
    /// Writes one sub-block of `owner`: the first `geometry.ballotBytes` bytes of `buffer`.
    mutating func writeBallot(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry,
        owner: HostIndex,
        subBlock: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError)
    /// *Format*: writes the whole ballot area from `buffer`. Each request has `ToolTimeouts.deadline`.
    mutating func formatBallots(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry
    ) throws(StatefileError)
    /// Removes the files that a failed *format* created, and closes the device.
    mutating func removeCreatedFiles()
    /// Tries to make sure that no late write can land any more.
    mutating func settle(until deadline: MonotonicInstant)
    /// Throws if a daemon of this host could not write here.
    ///
    /// The test changes nothing that a daemon reads. The device must be open for writing.
    mutating func proveWriting(until deadline: MonotonicInstant) throws(StatefileError)
}

/// A device that keeps the ballots in the ballot area of a single medium, as all but NFS do.
package protocol FlatStatefileDevice: StatefileDevice, ~Copyable {}

extension FlatStatefileDevice where Self: ~Copyable {
    /// Opening for writing is proof enough, because no files need to be created.
    package mutating func proveWriting(until deadline: MonotonicInstant) throws(StatefileError) {
        _ = try open(until: deadline)
    }

    /// Reads the ballot area in one request.
    package mutating func readBallots(
        _ geometry: StatefileGeometry,
        rowCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let area = geometry.ballotArea.prefix(rowCount * geometry.ballotRowBytes)
        try read(offsetBytes: area.lowerBound, byteCount: area.count, into: &buffer, until: deadline)
    }

    /// Writes the sub-block at its place in the ballot area.
    package mutating func writeBallot(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry,
        owner: HostIndex,
        subBlock: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let place = geometry.ballot(of: owner, subBlock: subBlock)
        try write(buffer, byteCount: geometry.ballotBytes, offsetBytes: place.lowerBound, until: deadline)
    }

    /// Writes the ballot area.
    package mutating func formatBallots(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry
    ) throws(StatefileError) {
        let area = geometry.ballotArea
        try write(buffer, byteCount: area.count, offsetBytes: area.lowerBound, until: ToolTimeouts.deadline)
    }
}

/// How the storage is reached.
package enum TransportKind: String, BitwiseCopyable, Sendable {
    /// A regular file in a filesystem of the kernel.
    case file
    /// A block device of the kernel.
    case block
    /// A logical unit, over libiscsi.
    case iscsi
    /// A directory, over libnfs.
    case nfs
    /// Objects in a Ceph pool, over librados.
    case rados
}

/// The properties of a device when it was last opened.
package struct DeviceFacts: BitwiseCopyable, Equatable, Sendable {
    package var kind: TransportKind
    /// The device's real size.
    package var byteCount = 0
    /// The smallest unit of a write.
    package var logicalBlockBytes = 512
    /// Whether I/O bypasses this host's cache; if not, a failed write may still land later.
    package var isDirect = true
    /// Whether a lower layer may resend a write, so that it lands twice ([DEAD-1]).
    package var mayRepeatWrites = false
    /// The cluster storage below the device; nil if none was recognised.
    package var clusterStorage: ClusterStorage?

    package init(kind: TransportKind) { self.kind = kind }
}

/// Writes of this process whose outcome is unknown.
package struct LateWrites: BitwiseCopyable, Equatable, Sendable {
    /// The total number of abandoned writes.
    package var givenUpCount: UInt64 = 0
    /// Whether an abandoned write may still land until the device has settled it.
    package var mayLand = false
    /// How long an abandoned write may still land, whatever the device does; zero if the device can settle
    /// it.
    package var wait = TimeSpan.zero

    package init() {}

    /// Records an abandoned write.
    package mutating func add() {
        givenUpCount &+= 1
        mayLand = true
    }
}

/// What a device is opened for.
package enum DeviceAccess: Sendable {
    case read
    case readWrite
    /// Reading and writing for *format*, exclusively if the transport supports that.
    case exclusive
}
