package import ByteFormat
package import PoolModel
package import StatefileLayout

/// The storage that holds, or shall hold, a statefile, as one thread uses it over some transport.
///
/// One thread at a time uses it, and every call may block until its deadline; where the kernel does the I/O
/// (file, block device) as long as the kernel does. A write is on the medium when the call returns, and a
/// read comes from there. After an error the device is closed; `open` makes the way anew.
///
/// *Late writes.* A call that ended in an error may have issued a write that the medium carries out later.
/// The device counts those (`lateWrites`), so that the caller never writes to such a place again before
/// `settle` or `open` found that none of them can land any more ([VIEW-3]).
package protocol StatefileDevice: ~Copyable {
    /// Where it is, for messages; without secrets.
    var place: String { get }
    /// What was found at the last opening; zeros before.
    var facts: DeviceFacts { get }
    /// The ways to the medium, for status; made once.
    var paths: [PathFigures] { get }
    /// Writes whose outcome is unknown.
    var lateWrites: LateWrites { get }
    /// Whether opening ends what another process of this host does on the device under the same name, so that
    /// nothing may be opened before a former process is gone.
    var endsFormerSession: Bool { get }
    /// The way by which a write of a former process or boot may still come; nil when there is none
    /// ([VIEW-3]).
    var pathOfFormerWrites: String? { get }

    /// Makes the way to the medium ready; true when it was made anew, so that its content is to be looked at.
    mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool
    /// Gives the way up.
    mutating func close()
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
    /// Reads all ballot sub-blocks, in the order of the geometry's ballot area, to the start of `buffer`.
    mutating func readBallots(
        _ geometry: StatefileGeometry,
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
    /// *Format*: writes the whole ballot area, which stands in `buffer`.
    mutating func formatBallots(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry,
        until deadline: MonotonicInstant
    ) throws(StatefileError)
    /// After a *format* that failed: removes the files that this device made, and closes it.
    mutating func takeBackWhatWasMade(until deadline: MonotonicInstant)
    /// Tries to make sure that no late write can land any more.
    mutating func settle(until deadline: MonotonicInstant)
    /// Throws where a daemon of this host could not write here, without changing anything that one reads.
    ///
    /// For a device that is open for writing.
    mutating func proveWriting(until deadline: MonotonicInstant) throws(StatefileError)
}

/// Where the ballots lie in the ballot area of the one medium: everywhere but on NFS.
package protocol FlatStatefileDevice: StatefileDevice, ~Copyable {}

extension FlatStatefileDevice where Self: ~Copyable {
    /// Opening for writing proves it: nothing has to be made.
    package mutating func proveWriting(until deadline: MonotonicInstant) throws(StatefileError) {
        _ = try open(until: deadline)
    }

    /// Reads the ballot area in one request.
    package mutating func readBallots(
        _ geometry: StatefileGeometry,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let area = geometry.ballotArea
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
        _ geometry: StatefileGeometry,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let area = geometry.ballotArea
        try write(buffer, byteCount: area.count, offsetBytes: area.lowerBound, until: deadline)
    }
}

/// What kind of storage it is, by the way in which it is reached.
package enum TransportKind: String, BitwiseCopyable, Sendable {
    /// A regular file in a filesystem of the kernel.
    case file
    /// A block device of the kernel.
    case block
    /// A logical unit, over libiscsi.
    case iscsi
    /// A folder, over libnfs.
    case nfs
}

/// What is known of a device since it was opened last.
package struct DeviceFacts: BitwiseCopyable, Equatable, Sendable {
    /// How it is reached.
    package var kind: TransportKind
    /// Its real size.
    package var byteCount = 0
    /// The smallest unit of a write.
    package var logicalBlockBytes = 512
    /// Whether no cache of this host lies between; with one, a write that failed may still land later.
    package var isDirect = true
    /// Whether a path below sends a write again, so that it may be carried out twice ([DEAD-1]).
    package var mayRepeatWrites = false

    /// What is known before the first opening.
    package init(kind: TransportKind) { self.kind = kind }
}

/// Writes of this process whose outcome is unknown.
package struct LateWrites: BitwiseCopyable, Equatable, Sendable {
    /// How many there ever were.
    package var givenUpCount: UInt64 = 0
    /// Whether one of them may still land until the device has settled it.
    package var mayLand = false
    /// For how long one may land by itself after it was given up, whatever the device does; zero where the
    /// device can settle it.
    package var wait = TimeSpan.zero

    /// None.
    package init() {}

    /// One more.
    package mutating func add() {
        givenUpCount &+= 1
        mayLand = true
    }
}

/// What a device is opened for.
package enum DeviceAccess: Sendable {
    /// Reading only.
    case read
    /// Reading and writing.
    case readWrite
    /// Reading and writing, and nobody else may use it, where that can be had: for *format*.
    case exclusive
}
