public import ByteFormat
public import PoolModel

/// What a device or file holds, determined from its first bytes without a key.
public enum StatefileContent: Equatable, Sendable {
    /// All bytes read are zeros, so it may be formatted.
    case empty
    /// A statefile of this pool generation.
    case ready(StatefileHeader)
    /// *Format* was interrupted; no host uses it, and it must be formatted again.
    case unfinishedFormat(StatefileHeader)
    /// The header of a statefile, torn or damaged.
    case damaged(RecordRejection)
    /// A statefile of a newer Holdfast.
    case newerFormat
    /// Other data that must not be touched, such as a filesystem, a partition table or a disk image.
    case foreign

    /// The generation that the header names; nil unless there is a readable header.
    public var generation: PoolGeneration? {
        switch self {
        case .ready(let header), .unfinishedFormat(let header): header.generation
        case .empty, .damaged, .newerFormat, .foreign: nil
        }
    }
}

/// Identifies what a device holds before anything is written to it.
public enum StatefileRecognition {
    /// How much of the device to read: enough to include the superblock of every common filesystem.
    public static let bytesToRead = 128 << 10
    /// The size that covers any pool's header; reading less of a larger device may give `damaged`.
    public static let largestHeaderBytes = 8192

    /// Classifies the first bytes of a device.
    ///
    /// It never traps. It allocates, so use it only at start and in tools.
    public static func recognise(_ first: Span<UInt8>) -> StatefileContent {
        switch readHeader(first) {
        case .contents(let contents, body: _):
            return contents.state == .ready ? .ready(contents.header) : .unfinishedFormat(contents.header)
        case .rejected(.blank):
            return RecordEnvelope.areZeros(first, in: 0..<first.count) ? .empty : .foreign
        case .rejected(.newerFormat):
            return .newerFormat
        case .rejected(.wrongMagic):
            return .foreign
        case .rejected(let cause):
            return .damaged(cause)
        }
    }

    /// Whether the first bytes are zeros up to a slot, as in a statefile that was wiped while hosts wrote to
    /// it.
    public static func isWipedStatefile(_ first: Span<UInt8>) -> Bool {
        guard let start = first.indices.first(where: { first[$0] != 0 }), start > 0, start % 4096 == 0,
            start + 4096 <= first.count,
            case .whole = RecordEnvelope.whole(
                first.extracting(start..<start + 4096),
                kind: .slot,
                blockBytes: 4096
            )
        else { return false }
        return true
    }

    enum HeaderReading {
        case contents(HeaderFormat.Contents, body: Range<Int>)
        case rejected(RecordRejection)
    }

    /// Reads the header from the first bytes of a device without checking its message code.
    static func readHeader(_ first: Span<UInt8>) -> HeaderReading {
        let record = first.extracting(0..<min(first.count, largestHeaderBytes))
        switch RecordEnvelope.whole(record, kind: .header, blockBytes: 512) {
        case .rejected(let cause):
            return .rejected(cause)
        case .whole(let body):
            guard let contents = HeaderFormat.decodeBody(record, body: body) else {
                return .rejected(.wrongContent)
            }
            let size = contents.header.geometry.headerBytes
            guard size <= record.count else { return .rejected(.wrongLength) }
            let padding = body.upperBound + RecordEnvelope.trailerBytes..<size
            guard RecordEnvelope.areZeros(record, in: padding) else { return .rejected(.wrongPadding) }
            return .contents(contents, body: body)
        }
    }
}

extension StatefileHeader {
    /// Reads and authenticates the header, and checks that the statefile fits the device.
    ///
    /// `first` holds the start of the device: at least `StatefileRecognition.largestHeaderBytes`, or the
    /// whole device. `deviceBytes` is its current size. This allocates and is called once at start.
    public static func read<Authenticator: MessageAuthenticator & ~Copyable>(
        _ first: Span<UInt8>,
        deviceBytes: Int,
        authenticator: inout Authenticator
    ) throws(StatefileHeaderError) -> StatefileHeader {
        switch StatefileRecognition.readHeader(first) {
        case .rejected(let cause):
            throw .unreadable(cause)
        case .contents(let contents, let body):
            let header = contents.header
            if let cause = RecordEnvelope.check(
                first,
                body: body,
                place: .header,
                generation: header.generation,
                authenticator: &authenticator
            ) {
                throw .unreadable(cause)
            }
            guard contents.state == .ready else { throw .unfinishedFormat }
            guard header.geometry.usedBytes <= deviceBytes else {
                throw .deviceShrank(deviceBytes: deviceBytes, usedBytes: header.geometry.usedBytes)
            }
            return header
        }
    }
}

/// Why a header cannot be used.
public enum StatefileHeaderError: Error, BitwiseCopyable, Hashable, CustomStringConvertible {
    /// The bytes are not an intact, authentic header of this format.
    case unreadable(RecordRejection)
    /// *Format* was interrupted.
    case unfinishedFormat
    /// The device has become smaller than the statefile on it.
    case deviceShrank(deviceBytes: Int, usedBytes: Int)

    /// The error message, including the remedy.
    public var description: String {
        switch self {
        case .unreadable(let cause):
            "the statefile's header cannot be used: \(StatefileHeaderError.text(cause)); "
                + "this host does not join"
        case .unfinishedFormat:
            "the statefile's format was interrupted before it was complete; no host can join; "
                + "run the command that formatted it again"
        case .deviceShrank(let device, let used):
            "the statefile's device has \(device) bytes, but it was formatted to use \(used); this "
                + "host does not join; restore the device's size, or make the pool again"
        }
    }

    private static func text(_ cause: RecordRejection) -> String {
        switch cause {
        case .blank: "the device holds zeros; check that the path names the right device"
        case .wrongMagic: "the device holds something else; check that the path names the right device"
        case .wrongLength, .wrongChecksum, .wrongPadding:
            "it is torn or damaged (\(cause)); check the storage"
        case .newerFormat: "a newer Holdfast wrote it; update this host"
        case .otherGeneration, .wrongOwner, .wrongContent:
            "its content is invalid (\(cause)); check the storage"
        case .wrongCode:
            "it does not match this host's pool key; check that the path names this pool's statefile. If it was"
                + " restored from a snapshot that is older than the key, run 'holdfast pool recover'"
        }
    }
}
