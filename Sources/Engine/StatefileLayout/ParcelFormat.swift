public import ByteFormat
public import PoolModel

/// The three records with which a host takes part in changes of the pool configuration.
public enum ParcelPlace: Int, BitwiseCopyable, Sendable {
    /// One block with proposals, answers and requests to join.
    case note = 0
    /// The newest configuration that this host knows to be decided.
    case decided = 1
    /// The configuration that this host proposes.
    case proposed = 2
}

/// An intact parcel of this statefile.
public struct Parcel: Sendable {
    /// The parcel's content.
    public var payload: [UInt8]
    /// Whether the parcel is signed with one of the reader's keys; a host that missed a rotation has none of
    /// them.
    public var isAuthentic: Bool
}

// A parcel has the magic `HFcf`, its host as the owner and its place as the position. The body is the
// payload. These functions allocate.
extension StatefileCodec {
    /// The size in whole blocks of a parcel with this payload; nil if it does not fit its place.
    public func parcelBytes(payloadBytes: Int, _ place: ParcelPlace) -> Int? {
        let block = geometry.blockBytes
        let bytes = (RecordEnvelope.overhead + payloadBytes + block - 1) / block * block
        return bytes <= geometry.parcel(of: HostIndex(0), place).count ? bytes : nil
    }

    /// Writes a parcel into `record`, which has `parcelBytes` bytes.
    public func encode<Authenticator: MessageAuthenticator & ~Copyable>(
        parcel payload: [UInt8],
        of host: HostIndex,
        _ place: ParcelPlace,
        into record: inout MutableSpan<UInt8>,
        authenticator: inout Authenticator
    ) {
        let length = RecordEnvelope.overhead + payload.count
        var writer = RecordEnvelope.begin(
            RecordPlace(.parcel, owner: host, position: place.rawValue),
            generation: generation,
            recordBytes: length,
            in: &record
        )
        writer.write(contentsOf: payload.span, to: &record)
        RecordEnvelope.end(writer, recordBytes: length, in: &record, authenticator: &authenticator)
    }

    /// Reads a parcel; nil if the place is empty, torn or from before the last *format*.
    public func decodeParcel<Authenticator: MessageAuthenticator & ~Copyable>(
        _ record: Span<UInt8>,
        of host: HostIndex,
        _ place: ParcelPlace,
        authenticator: inout Authenticator
    ) -> Parcel? {
        guard
            case .whole(let body) = RecordEnvelope.whole(
                record,
                kind: .parcel,
                blockBytes: geometry.blockBytes
            )
        else { return nil }
        let cause = RecordEnvelope.check(
            record,
            body: body,
            place: RecordPlace(.parcel, owner: host, position: place.rawValue),
            generation: generation,
            authenticator: &authenticator
        )
        guard cause == nil || cause == .wrongCode else { return nil }
        return Parcel(payload: body.map { record[$0] }, isAuthentic: cause == nil)
    }
}
