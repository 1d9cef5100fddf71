/// Why a recording, or a part of it, cannot be used.
public enum FlightDamage: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file does not begin with a recording's magic.
    case noRecording
    /// The file needs a newer reader.
    case newerFormat(version: Int)
    /// The file is truncated.
    case cutShort(wanted: Int, found: Int)
    /// A checksum does not match.
    case wrongChecksum(String)
    /// A value is invalid.
    case malformed(String)
    /// Another version wrote the engine's state in a different layout.
    case otherState(written: Int, known: Int)

    /// The error message.
    public var description: String {
        switch self {
        case .noRecording: "this is not a flight recording: it does not begin with 'HFflight'"
        case .newerFormat(let version):
            "the recording needs a newer reader: its format is version \(version), this program reads"
                + " \(FlightFile.version)"
        case .cutShort(let wanted, let found):
            "the recording is cut short: \(wanted) bytes are expected, but it has \(found)"
        case .wrongChecksum(let part): "\(part) is damaged: its checksum does not match"
        case .malformed(let part): "\(part) cannot be decoded despite a correct checksum"
        case .otherState(let written, let known):
            "the recording is from another version of Holdfast: its engine's state has \(written) words, this"
                + " program's has \(known); replay it with the version that wrote it"
        }
    }
}
