import ByteFormat
import Control
package import LinuxPlatform
package import MessageAuthentication
package import PoolChange
import PoolModel
package import Statefile
package import StatefileLayout

/// The notes and the copies of the pool configuration on a statefile, over a session of their own.
///
/// One thread uses it. Every call may block for `timeout`; where the kernel does the I/O, as long as the
/// kernel does.
package final class PoolDirectory {
    /// The statefile's header, read without a key.
    package let header: StatefileHeader
    /// Why the last copy that was read is not sealed to the reader, if the reader is a known token.
    package private(set) var closedToken: JoinToken.State?
    /// The rows whose copies were ignored, because no trusted host has signed them.
    package private(set) var untrustedRows: Set<Int> = []
    private var device: TransportDevice
    private var authenticator: HMACAuthenticator
    private var buffer: AlignedBuffer

    private static let timeout = TimeSpan.seconds(5)
    private var deadline: MonotonicInstant { BootClock().now() + PoolDirectory.timeout }

    /// Opens the statefile.
    ///
    /// Without `keys`, no record counts as authentic.
    package init(_ source: StatefileSource, _ access: DeviceAccess, keys: LiveValue<KeySet>?)
        throws(ChangeRefusal)
    {
        let content: StatefileContent
        do throws(StatefileError) {
            device = try source.device(for: StatefileUse(access, .tool, timeout: PoolDirectory.timeout))
            _ = try device.open(until: ToolTimeouts.deadline)
            content = try device.recognise(until: ToolTimeouts.deadline)
        } catch {
            throw ChangeRefusal(error.description)
        }
        guard case .ready(let found) = content else {
            throw ChangeRefusal("\(source) is not the statefile of a pool; check the address")
        }
        guard found.geometry.hasConfiguration else {
            throw ChangeRefusal(
                "\(source) has fixed hosts: it belongs to XAPI; only a pool"
                    + " made by 'holdfast pool create' can be joined"
            )
        }
        guard let keys = keys ?? KeySet(current: HexDigits.randomKey(), previous: nil).map({ LiveValue($0) })
        else {
            preconditionFailure("a random key is valid")
        }
        header = found
        authenticator = HMACAuthenticator(following: keys)
        buffer = AlignedBuffer(
            minimumByteCount: max(found.geometry.noteArea.count, found.geometry.configurationBytes)
        )
    }

    /// Signs and checks with these keys from now on.
    package func use(_ keys: KeySet) { authenticator = HMACAuthenticator(following: LiveValue(keys)) }

    /// Runs device calls, and turns their error into a sentence.
    private func io<Result>(_ body: () throws(StatefileError) -> Result) throws(ChangeRefusal) -> Result {
        do throws(StatefileError) {
            if try device.open(until: deadline) {
                guard case .ready(let found) = try device.recognise(until: deadline), found == header else {
                    device.close()
                    throw .otherGeneration(path: device.place)
                }
            }
            return try body()
        } catch {
            throw ChangeRefusal(error.description)
        }
    }

    private func read(_ offset: Int, _ count: Int) throws(ChangeRefusal) {
        let deadline = deadline
        try io { () throws(StatefileError) in
            try device.read(offsetBytes: offset, byteCount: count, into: &buffer, until: deadline)
        }
    }

    private func parcel(in range: Range<Int>, row: Int, _ place: ParcelPlace) -> Parcel? {
        let codec = header.codec
        return buffer.withBytes(in: range) { bytes in
            codec.decodeParcel(bytes, of: HostIndex(row), place, authenticator: &authenticator)
        }
    }

    private func write(_ payload: [UInt8], row: Int, _ place: ParcelPlace) throws(ChangeRefusal) {
        let (codec, deadline) = (header.codec, deadline)
        let area = header.geometry.parcel(of: HostIndex(row), place)
        guard let count = codec.parcelBytes(payloadBytes: payload.count, place) else {
            throw ChangeRefusal(
                "it has \(payload.count) bytes, and the statefile has room for \(area.count); shorten it"
            )
        }
        buffer.withMutableBytes(in: 0..<count) { bytes in
            codec.encode(
                parcel: payload,
                of: HostIndex(row),
                place,
                into: &bytes,
                authenticator: &authenticator
            )
        }
        try io { () throws(StatefileError) in
            try device.write(buffer, byteCount: count, offsetBytes: area.lowerBound, until: deadline)
        }
    }

    /// The intact notes of the first `rowCount` rows.
    package func notes(rowCount: Int = .max) throws(ChangeRefusal) -> [Int: FoundNote] {
        let (rows, block) = (min(rowCount, header.geometry.hostCount), header.geometry.blockBytes)
        try read(header.geometry.noteArea.lowerBound, rows * block)
        var notes: [Int: FoundNote] = [:]
        for row in 0..<rows {
            guard let parcel = parcel(in: row * block..<(row + 1) * block, row: row, .note),
                let note = try? ChangeNote(jsonBytes: parcel.payload)
            else { continue }
            notes[row] = FoundNote(note, isAuthentic: parcel.isAuthentic)
        }
        return notes
    }

    package func write(_ note: ChangeNote, row: Int) throws(ChangeRefusal) {
        try write((try? note.jsonBytes()) ?? [], row: row, .note)
    }

    /// Seals a configuration and writes it as the copy of `row`; tokens can open only a decided one.
    package func publish(_ configuration: PoolConfiguration, row: Int, isDecided: Bool, signer: HostKeys)
        throws(ChangeRefusal)
    {
        guard
            let sealed = SealedConfiguration(
                configuration,
                now: isDecided ? WallClock.secondsSince1970 : nil,
                signer: signer
            )
        else {
            throw ChangeRefusal("the key of a host or a token is not valid")
        }
        if !isDecided { try checkRoom(forStepsOf: configuration, signer) }
        try write(sealed.bytes, row: row, isDecided ? .decided : .proposed)
    }

    /// Refuses larger settings unless every later step fits too; a step holds them up to four times.
    private func checkRoom(forStepsOf configuration: PoolConfiguration, _ signer: HostKeys)
        throws(ChangeRefusal)
    {
        guard case .settings(let goal, let former?) = configuration.work,
            goal.other.utf8.count > former.other.utf8.count
        else { return }
        var largest = configuration
        largest.settings = goal
        largest.work = .settings(goal: goal, former: goal)
        // The reserve is for tokens, the history and the records that a rotation keeps.
        let needed = (SealedConfiguration(largest, now: nil, signer: signer)?.bytes.count ?? 0) + 8192
        guard needed <= header.geometry.configurationBytes else {
            throw ChangeRefusal(
                "with these settings the pool configuration needs up to \(needed) bytes, and the statefile has"
                    + " room for \(header.geometry.configurationBytes); shorten them"
            )
        }
    }

    /// The copy of `row`, unless it is damaged; a proposed one must be authentic.
    private func copy(of row: Int, _ place: ParcelPlace) throws(ChangeRefusal) -> SealedConfiguration? {
        let area = header.geometry.parcel(of: HostIndex(row), place)
        try read(area.lowerBound, area.count)
        guard let parcel = parcel(in: 0..<area.count, row: row, place),
            place == .decided || parcel.isAuthentic
        else { return nil }
        return SealedConfiguration(bytes: parcel.payload)
    }

    /// Closes the copy of an absent host to every token but those in `open`; its signature stays valid.
    package func closeCopy(of row: Int, except open: [JoinToken]) throws(ChangeRefusal) {
        guard var sealed = try copy(of: row, .decided), sealed.close(except: open) else { return }
        try write(sealed.bytes, row: row, .decided)
    }

    /// Reads the copy of `row`, and opens it with one of `keys`.
    ///
    /// It counts only if a host whose public key `isTrusted` accepts has signed it ([CONF-7]).
    package func fetch(
        row: Int,
        isDecided: Bool,
        with keys: [SealingKey],
        signedBy isTrusted: (String) -> Bool
    )
        -> Fetched
    {
        guard let sealed = try? copy(of: row, isDecided ? .decided : .proposed) else { return .nothing }
        guard let fetched = sealed.open(with: keys, isDecided: isDecided, signedBy: isTrusted) else {
            untrustedRows.insert(row)
            return .nothing
        }
        untrustedRows.remove(row)
        closedToken = keys.lazy.compactMap { sealed.heading.tokens[SealingKey.name(of: $0.publicKey)] }.first
        if case .found(let found) = fetched, found.hostCapacity != header.geometry.hostCount {
            return .nothing
        }
        return fetched
    }

    /// The newest decided configuration after `epoch`.
    package func newest(after epoch: Int, with keys: [SealingKey], signedBy isTrusted: (String) -> Bool)
        throws(ChangeRefusal) -> Fetched
    {
        try notes().newest(after: epoch) { fetch(row: $0, isDecided: true, with: keys, signedBy: isTrusted) }
    }

    /// The newest view and the slots; it also proves that the keys fit the header.
    package func look() throws(ChangeRefusal) -> StatefileSnapshot {
        try io { () throws(StatefileError) in
            _ = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
            return try StatefileSnapshot.read(&device, header, authenticator: &authenticator)
        }
    }

    /// The digests of all valid records that are not signed with the current key of `keys` ([CONF-4]).
    package func recordsUnderOtherKeys(_ keys: LiveValue<KeySet>) throws(ChangeRefusal) -> [String] {
        var census = KeyCensus(inner: HMACAuthenticator(following: keys))
        let dump = try io { () throws(StatefileError) in
            try StatefileDump.read(&device, authenticator: &census)
        }
        // Without a valid ballot record in each row, no host could read the ballots afterwards.
        guard Set(dump.ballots.compactMap { $0.record?.owner }).count == header.geometry.hostCount else {
            throw ChangeRefusal(
                "a host's part of the statefile is unreadable; run 'holdfast statefile check'"
            )
        }
        return census.digests.sorted().map { String($0, radix: 16) }
    }
}

/// An authenticator that notes each valid record that is not signed with the current key.
private struct KeyCensus: MessageAuthenticator, ~Copyable {
    var inner: HMACAuthenticator
    var digests: Set<UInt128> = []

    mutating func code(of message: Span<UInt8>) -> MessageCode { inner.code(of: message) }

    mutating func key(making code: MessageCode, of message: Span<UInt8>) -> AuthenticationKey? {
        let key = inner.key(making: code, of: message)
        if key == .previous { digests.insert(HMACAuthenticator.digest(of: message)) }
        return key
    }
}
