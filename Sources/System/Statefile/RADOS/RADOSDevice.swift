package import ByteFormat
import CephAccess
import LinuxPlatform
package import PoolModel

/// A statefile in objects of a Ceph pool, through `holdfast-ceph` (decision 0195).
///
/// The client outlives timeouts and `close`, because a new client needs the monitors. The client registers
/// before its first write, and then has its predecessors blocklisted ([VIEW-3]). Opening alone shuts nobody
/// out: a clone opens the statefile too, and only reads while its original lives ([INC-2]).
package struct RADOSDevice: FlatStatefileDevice, ~Copyable {
    /// How far the present client has taken over from its predecessors.
    private enum TakeOver { case notWanted, wanted, registered, done }

    private let address: RADOSAddress
    /// The purpose and the host whose blocks this device writes; nil for a tool.
    private let writer: String?
    private let isForRecords: Bool
    private let figures: PathFigures
    private let clock = BootClock()
    private var createByteCount: Int?
    private var client: RADOSClient?
    /// Why the last client was given up, and when the next one may start.
    private var pause: (error: CephError, until: MonotonicInstant)?
    private var isOpen = false
    private var takeOver = TakeOver.notWanted
    private var givenUpCount: UInt64 = 0
    /// Whether a former client of this device ended during a write, and is not blocklisted yet.
    private var hasLostWrite = false

    package private(set) var facts = DeviceFacts(kind: .rados)
    /// Why a former run's client may still write; nil once it cannot.
    package private(set) var pathOfFormerWrites: String?

    private static let notBegun = "that begins with this host's first write"
    private static let begun = "that needs a quorum of Ceph's monitors ('ceph quorum_status')"

    /// `host` is the row, or the name if the header has a host table.
    package init(_ address: RADOSAddress, _ use: StatefileUse, host: String?) {
        self.address = address
        writer =
            use.purpose == .tool ? nil : host.map { "\(use.purpose == .rounds ? "rounds" : "records")/\($0)" }
        figures = PathFigures(name: "\(address)")
        createByteCount = use.createByteCount
        if writer != nil { pathOfFormerWrites = Self.notBegun }
        isForRecords = use.purpose == .records
    }

    package var place: String { figures.name }
    package var paths: [PathFigures] { [figures] }
    /// True for a writer, so that a second daemon on this host cannot blocklist the first.
    package var endsFormerSession: Bool { writer != nil }
    package var lateWrites: LateWrites {
        var late = LateWrites()
        (late.givenUpCount, late.mayLand) = (givenUpCount, hasLostWrite || client?.pending?.verb == .write)
        return late
    }

    // MARK: opening

    package mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool {
        let isNew = !isOpen
        // A manager opens its area only when its daemon has a number ([REC-1]).
        if isForRecords, pathOfFormerWrites != nil { wantTakeOver() }
        do throws(CephError) {
            let client = try started()
            if isNew {
                let request = createByteCount.map { ObjectRequest(.create, byteCount: $0) }
                facts.byteCount = try client.ask(request ?? ObjectRequest(.open), until: deadline)
                (isOpen, createByteCount) = (true, nil)
                figures.record(.active, at: clock.now())
            }
            try advance(client, until: deadline)
        } catch {
            let failure = fail(error)
            // The formatter recognises this error as a missing statefile.
            throw error.kind == .missing
                ? .cannotOpen(SystemError(call: "open", subject: place, code: 2)) : failure
        }
        return isNew
    }

    package mutating func close() { isOpen = false }

    private mutating func started() throws(CephError) -> RADOSClient {
        if let client { return client }
        if let pause, clock.now() < pause.until { throw pause.error }
        let started = try RADOSClient(address, writer: writer)
        client = started
        return started
    }

    private mutating func fail(_ error: CephError) -> StatefileError {
        figures.record(.failed, at: clock.now())
        if error.kind != .unreachable { isOpen = false }
        if client?.isSpent == true {
            hasLostWrite = lateWrites.mayLand
            (client, isOpen) = (nil, false)
            // The first replacement in a while starts at once.
            let isRepeated = pause.map { clock.now() < $0.until + .seconds(10) } ?? false
            pause = (error, clock.now() + (isRepeated ? .seconds(2) : .zero))
            // Another machine may have this host's place now, so only the next write takes it back.
            takeOver = .notWanted
        }
        return .transport(RADOSError(place: place, cause: error))
    }

    // MARK: taking over

    private mutating func wantTakeOver() { if writer != nil, takeOver == .notWanted { takeOver = .wanted } }

    private mutating func advance(_ client: RADOSClient, until deadline: MonotonicInstant) throws(CephError) {
        try client.catchUp(until: deadline)
        if takeOver == .wanted {
            try client.ask(ObjectRequest(.register), until: deadline)
            takeOver = .registered
        }
        guard takeOver == .registered else { return }
        var obstacle = Self.begun
        do throws(CephError) {
            if try client.ask(ObjectRequest(.takeOver), until: deadline) == 0 {
                (takeOver, hasLostWrite, pathOfFormerWrites) = (.done, false, nil)
            }
        } catch {
            // Slots need no late-write wait, so rounds go on while the monitors fail or refuse.
            if client.isSpent || client.pending != nil { throw error }
            obstacle = error.description
        }
        if pathOfFormerWrites != nil { pathOfFormerWrites = obstacle }
    }

    package mutating func resetTakeover() {
        if writer != nil { (takeOver, pathOfFormerWrites) = (.wanted, Self.begun) }
    }

    /// Waits for the open write, and takes over from former clients.
    package mutating func settle(until deadline: MonotonicInstant) {
        wantTakeOver()
        guard isOpen, let client else { return }
        do throws(CephError) { try advance(client, until: deadline) } catch { _ = fail(error) }
    }

    // MARK: requests

    /// The bytes of a buffer, from `start` on, that belong to one object.
    private static func part(from start: Int, of byteCount: Int, at offset: Int) -> Range<Int> {
        start..<min(
            byteCount,
            start + ObjectRequest.objectBytes - (offset + start) % ObjectRequest.objectBytes
        )
    }

    private func present() throws(StatefileError) -> RADOSClient {
        if let client { return client }
        throw pause.map { .transport(RADOSError(place: place, cause: $0.error)) } ?? .closed(path: place)
    }

    package mutating func read(
        offsetBytes: Int,
        byteCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let (client, start) = (try present(), clock.now())
        var done = 0
        do throws(CephError) {
            while done < byteCount {
                let part = Self.part(from: done, of: byteCount, at: offsetBytes)
                let request = ObjectRequest(.read, offsetBytes: offsetBytes + done, byteCount: part.count)
                try client.ask(request, until: deadline)
                try client.fetch(part, into: &buffer)
                done = part.upperBound
            }
        } catch {
            throw fail(error)
        }
        record(since: start)
    }

    package mutating func write(
        _ buffer: borrowing AlignedBuffer,
        byteCount: Int,
        offsetBytes: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let (client, start) = (try present(), clock.now())
        var (done, isIssued) = (0, false)
        wantTakeOver()
        do throws(CephError) {
            try advance(client, until: deadline)
            while done < byteCount {
                let part = Self.part(from: done, of: byteCount, at: offsetBytes)
                try client.put(part, of: buffer)
                isIssued = true
                let request = ObjectRequest(.write, offsetBytes: offsetBytes + done, byteCount: part.count)
                try client.ask(request, until: deadline)
                done = part.upperBound
            }
        } catch {
            // Count the write as abandoned even after an error, which may answer a repeat of a write that
            // landed.
            if isIssued { givenUpCount &+= 1 }
            throw fail(error)
        }
        record(since: start)
    }

    private func record(since start: MonotonicInstant) {
        figures.record(.active, at: clock.now())
        figures.record(latency: clock.now() - start)
    }

    /// Throws unless the cephx user may write the statefile and blocklist a client.
    package mutating func proveWriting(until deadline: MonotonicInstant) throws(StatefileError) {
        let client = try present()
        do throws(CephError) { try client.ask(ObjectRequest(.prove), until: deadline) } catch {
            throw fail(error)
        }
    }

    package mutating func removeCreatedFiles() {
        _ = try? client?.ask(ObjectRequest(.takeBack), until: ToolTimeouts.deadline)
        close()
    }
}

/// An error of Ceph, with the statefile that it concerns.
private struct RADOSError: TransportError {
    let place: String
    let cause: CephError

    var description: String { "statefile \(place): \(cause)" }
    var sort: TransportErrorSort {
        switch cause.kind {
        case .unreachable: .unreachable
        case .noProgram, .login, .noPool, .missing, .forbidden, .blocklisted: .refused
        case .full, .failed: .failed
        }
    }
}
