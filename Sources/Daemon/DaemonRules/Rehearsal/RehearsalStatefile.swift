package import ByteFormat
package import NodeRuntime
package import PoolModel
package import StatefileLayout
package import Synchronization

/// What the storage thread of a rehearsal shares with the main thread.
package final class RehearsalSharedState: Sendable {
    package struct Content: Sendable {
        /// The hosts whose slots have carried this rehearsal.
        package var participants = HostSet()
        /// Why the rehearsal is over; nothing is written from then on.
        package var end: String?
        /// This host ends the rehearsal, and its next write tells the others.
        package var isEnding = false
        /// Each row's tally as JSON.
        ///
        /// The main thread sets this host's.
        package var tallies: [Int: [UInt8]] = [:]
    }

    package let content = Mutex(Content())

    package init() {}
}

/// A statefile for the rehearsal's engine that lies in the appendices of the pool's slots ([REH-1]).
///
/// Its only write is this host's real slot, unchanged, with a new appendix. To the pool that is a late write
/// of a daemon that has stopped. It never writes a ballot block. A row without an appendix reads as newly
/// formatted.
package struct RehearsalStatefile<
    Port: StatefilePort & ~Copyable,
    Authenticator: MessageAuthenticator & ~Copyable
>:
    StatefilePort, ~Copyable
{
    private var port: Port
    private var authenticator: Authenticator
    private let header: StatefileHeader
    private let own: HostIndex
    private let sharedState: RehearsalSharedState
    /// What this host appended last.
    private var appendix: RehearsalAppendix
    /// This host's real slot, as the first read found it.
    private var frozen: Slot?
    /// This round has read this host's row and found nothing that forbids a write.
    private var mayWrite = false
    private var fingerprints: [UInt64?]
    private var buffer: AlignedBuffer
    /// The rehearsal's slot area and ballot area.
    private var slots: AlignedBuffer
    private var ballots: AlignedBuffer

    private var geometry: StatefileGeometry { header.geometry }

    package init(
        _ port: consuming Port,
        header: StatefileHeader,
        own: HostIndex,
        terms: RehearsalTerms,
        sharedState: RehearsalSharedState,
        authenticator: consuming Authenticator
    ) {
        let geometry = header.geometry
        let codec = StatefileCodec(
            geometry: geometry,
            generation: terms.generation(beside: header.generation)
        )
        var authenticator = authenticator
        var slots = AlignedBuffer(minimumByteCount: geometry.slotArea.count)
        var ballots = AlignedBuffer(minimumByteCount: geometry.ballotArea.count)
        for row in 0..<geometry.hostCount {
            let host = HostIndex(row)
            slots.withMutableBytes(in: Self.place(geometry.slot(of: host), in: geometry.slotArea)) {
                codec.encode(Slot(emptyFor: host), into: &$0, authenticator: &authenticator)
            }
            let first = Self.place(geometry.ballot(of: host, subBlock: 0), in: geometry.ballotArea)
            ballots.withMutableBytes(in: first) {
                codec.encode(
                    BallotRecord(formattedFor: host),
                    subBlock: 0,
                    into: &$0,
                    authenticator: &authenticator
                )
            }
        }
        self.port = port
        self.authenticator = authenticator
        self.header = header
        self.own = own
        self.sharedState = sharedState
        self.slots = slots
        self.ballots = ballots
        appendix = RehearsalAppendix(terms)
        fingerprints = Array(repeating: nil, count: geometry.hostCount)
        buffer = AlignedBuffer(minimumByteCount: geometry.slotArea.count)
    }

    private static func place(_ part: Range<Int>, in area: Range<Int>) -> Range<Int> {
        part.lowerBound - area.lowerBound..<part.upperBound - area.lowerBound
    }

    package var unsettledSubBlocks: UInt8 { 0 }

    package mutating func prepareRound(now: MonotonicInstant) {
        mayWrite = false
        port.prepareRound(now: now)
    }

    package mutating func formerLivesSettled(now: MonotonicInstant) -> Bool {
        port.formerLivesSettled(now: now)
    }

    package mutating func restartQuarantine(now: MonotonicInstant) { port.restartQuarantine(now: now) }

    // MARK: writing

    package mutating func writeSlot(_ record: borrowing AlignedBuffer, byteCount: Int) -> WriteOutcome {
        var next = appendix
        next.slot = record.withBytes(in: 0..<byteCount) { RehearsalAppendix.packed($0) }
        return write(next)
    }

    package mutating func writeBallot(_ record: borrowing AlignedBuffer, byteCount: Int, subBlock: Int)
        -> WriteOutcome
    {
        var next = appendix
        next.ballot = record.withBytes(in: 0..<byteCount) { RehearsalAppendix.packed($0) }
        next.subBlock = subBlock
        return write(next)
    }

    private mutating func write(_ next: RehearsalAppendix) -> WriteOutcome {
        var next = next
        let content = sharedState.content.withLock { $0 }
        guard mayWrite, content.end == nil, let frozen else { return .failed }
        next.tally = content.tallies[own.row] ?? []
        next.isLast = content.isEnding
        let (codec, size) = (header.codec, geometry.slotBytes)
        guard let bytes = next.bytes(room: codec.appendixRoom) else {
            end("the records of the rehearsal no longer fit into this host's slot")
            return .failed
        }
        buffer.withMutableBytes(in: 0..<size) {
            codec.encode(frozen, appendix: bytes.span, into: &$0, authenticator: &authenticator)
        }
        let outcome = port.writeSlot(buffer, byteCount: size)
        if outcome != .failed { appendix = next }
        return outcome
    }

    // MARK: reading

    package mutating func readOwnSlot(into record: inout AlignedBuffer, byteCount: Int) -> Bool {
        guard port.readOwnSlot(into: &buffer, byteCount: byteCount) else { return false }
        take(own, at: 0)
        mayWrite = true
        record.copy(Self.place(geometry.slot(of: own), in: geometry.slotArea), of: slots, to: 0)
        return true
    }

    package mutating func readSlots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
        guard readRows() else { return false }
        area.copy(0..<byteCount, of: slots, to: 0)
        return true
    }

    package mutating func readBallots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
        guard readRows() else { return false }
        area.copy(0..<byteCount, of: ballots, to: 0)
        return true
    }

    private mutating func readRows() -> Bool {
        guard port.readSlots(into: &buffer, byteCount: geometry.slotArea.count) else { return false }
        for row in 0..<geometry.hostCount { take(HostIndex(row), at: row * geometry.slotBytes) }
        return true
    }

    /// Takes in the real slot of `host`, which lies at `offset` of the buffer.
    private mutating func take(_ host: HostIndex, at offset: Int) {
        let (codec, range) = (header.codec, offset..<offset + geometry.slotBytes)
        let fingerprint = buffer.withBytes(in: range) { Fingerprint.of($0) }
        guard fingerprint != fingerprints[host.row] else { return }
        fingerprints[host.row] = fingerprint
        var slot = Slot(emptyFor: host)
        let rejection = buffer.withBytes(in: range) {
            codec.decodeSlot($0, of: host, into: &slot, authenticator: &authenticator)
        }
        if let rejection {
            // A write of this run may have been torn. Anything else in this row is not ours to overwrite.
            let isOwnTear = frozen != nil && rejection.verdict == .torn
            if host == own, !isOwnTear { end("this host's slot cannot be read (\(rejection))") }
            return
        }
        let found = buffer.withBytes(in: range) { RehearsalAppendix(of: $0, codec) }
        let row = RehearsalTerms.Row(name: header.hostNames[host.row], slot: slot, terms: found?.terms)
        let hasTakenPart = sharedState.content.withLock { $0.participants.contains(host) }
        if let reason = appendix.terms.end(by: row, hasTakenPart: hasTakenPart) { return end(reason) }
        if host == own {
            guard frozen ?? slot == slot else { return end("another daemon has written this host's slot") }
            if frozen == nil, let found, found.terms == appendix.terms { appendix = found }
            frozen = slot
        }
        guard let found, found.terms == appendix.terms else { return }
        show(found, of: host)
        if found.isLast { end("\(row.name) has ended it") }
    }

    private mutating func show(_ found: RehearsalAppendix, of host: HostIndex) {
        sharedState.content.withLock { [own] content in
            content.participants.insert(host)
            if host != own, !found.tally.isEmpty { content.tallies[host.row] = found.tally }
        }
        if !found.slot.isEmpty {
            let record = RehearsalAppendix.unpacked(found.slot, count: geometry.slotBytes)
            let offset = host.row * geometry.slotBytes
            slots.copy(record.span, to: offset)
        }
        if !found.ballot.isEmpty {
            let record = RehearsalAppendix.unpacked(found.ballot, count: geometry.ballotBytes)
            let place = Self.place(
                geometry.ballot(of: host, subBlock: found.subBlock),
                in: geometry.ballotArea
            )
            ballots.copy(record.span, to: place.lowerBound)
        }
    }

    private func end(_ reason: String) { sharedState.content.withLock { $0.end = $0.end ?? reason } }
}
