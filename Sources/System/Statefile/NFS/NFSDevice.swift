import ByteFormat
import LinuxPlatform
package import PoolModel
import StatefileLayout

/// A statefile in a directory of an NFS server, through libnfs.
///
/// | file | holds |
/// |---|---|
/// | `statefile` | header and slots, each slot with one writer; as large as the layout, the rest empty |
/// | `ballots/<row>.<run>` | the ballot sub-blocks of a host, written by one daemon run |
/// | `records/<row>.<run>` | the pool-record copies of a host, written by one manager run |
///
/// Callers see a single medium: an offset in the pool-record area maps to that host's file. The protocol
/// tolerates a late write to a slot. Late writes of ballots and pool records land in files that are no longer
/// read (`RunFileStart`).
///
/// Every request has a deadline. An unanswered request ends the session, and the next `open` starts a new
/// one. There is one attempt per round, so a server that refuses is asked only once per round.
package struct NFSDevice: StatefileDevice, ~Copyable {
    let address: NFSAddress
    let access: DeviceAccess
    private let createByteCount: Int?
    private let figures: PathFigures
    let clock = BootClock()
    /// The timeout of each request in a round; a new session needs a dozen requests.
    private let requestTimeout: TimeSpan
    private var progress = NFSOpening.Progress()
    var session: NFSSession?
    var layout: Layout?
    var main: NFSFileHandle?
    var writer: RunWriter?
    /// Cached handles of each host's newest pool-record file; each read checks them.
    var recordFiles: [Int: NFSFileHandle] = [:]
    /// The parts that this device created.
    var made: Set<MadePart> = []

    package internal(set) var facts = DeviceFacts(kind: .nfs)
    /// Writes that were given up; `mayLand` is true while one of them may land in the run file in use.
    package internal(set) var lateWrites = LateWrites()

    /// The header and the directory handles.
    struct Layout {
        let header: StatefileHeader
        /// Whether *format* has finished; no run starts before that.
        let isReady: Bool
        var ballots: NFSFileHandle?
        var records: NFSFileHandle?

        func directory(_ part: RunPart) -> RunDirectory? {
            let handle = part == .ballots ? ballots : records
            return handle.map { RunDirectory(part: part, handle: $0, codec: header.codec) }
        }
    }

    static let mainName = "statefile"

    /// The statefile at `address`; with `createByteCount`, `open` creates it if it is missing.
    ///
    /// The process that writes the host's ballots (`.rounds`) or pool records (`.records`) passes `hostName`
    /// and `stateDirectory`, and `row` if the header has no host table.
    package init(
        _ address: NFSAddress,
        _ use: StatefileUse,
        hostName: String?,
        row: Int? = nil,
        stateDirectory: String?
    ) {
        self.address = address
        access = use.access
        requestTimeout = use.purpose == .rounds ? use.timeout : .zero
        createByteCount = use.createByteCount
        figures = PathFigures(name: "\(address)")
        guard case .readWrite = use.access, let hostName, let stateDirectory else { return }
        switch use.purpose {
        case .tool: break
        case .rounds: writer = RunWriter(hostName: hostName, part: .ballots, stateDirectory: stateDirectory)
        case .records:
            writer = RunWriter(hostName: hostName, part: .poolRecords, stateDirectory: stateDirectory)
        }
        writer?.hostRow = row
    }

    /// The URL.
    package var place: String { "\(address)" }
    /// The server is the only path.
    package var paths: [PathFigures] { [figures] }
    /// A new run's file replaces that of the former run.
    package var endsFormerSession: Bool { writer != nil }
    /// Non-nil until this run has its own file.
    package var pathOfFormerWrites: String? {
        guard let writer, writer.own == nil else { return nil }
        return
            "the file that a former run wrote in \(writer.part.directoryName) (the file of this run could not be made: "
            + "\(writer.obstacle))"
    }

    // MARK: opening

    /// Connects, mounts and creates this run's file, as far as necessary.
    package mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool {
        // Without a header, start over: the statefile may have been formatted since.
        let isNew = session?.isOpen != true || main == nil || layout == nil
        do throws(NFSError) {
            if isNew {
                close()
                figures.record(.connecting, at: clock.now())
                let opening = NFSOpening(address: address, deadline: deadline, requestTimeout: requestTimeout)
                session = try NFSSession.open(opening, &progress)
                try findMain(deadline: deadline)
                try findLayout(deadline: deadline)
                try confirmOwnFile(deadline: deadline)
                figures.record(.active, at: clock.now())
            }
            try startRunIfDue(deadline: deadline)
        } catch {
            throw fail(error)
        }
        return isNew
    }

    package mutating func close() {
        session = nil
        main = nil
        layout = nil
        recordFiles = [:]
        writer?.sessionEnded()
    }

    package mutating func resetTakeover() { writer?.giveUp("another machine had this host's name") }

    /// Looks up the main file; an empty one, left by an interrupted *format*, counts as missing.
    private mutating func findMain(deadline: MonotonicInstant) throws(NFSError) {
        let name = NFSDevice.mainName
        var found = try session.lend(.closed(address)) { session throws(NFSError) in
            try session.lookUp(name, in: session.root, deadline: deadline)
        }
        if let file = found, !file.attributes.isRegular {
            throw .refused(address, .lookingUp(name), .isADirectory)
        }
        if found.map({ $0.attributes.byteCount == 0 }) ?? true {
            found = try makeMain(over: found?.handle, deadline: deadline)
        }
        guard let found else { throw .refused(address, .lookingUp(name), .noSuchName) }
        main = found.handle
        facts.byteCount = Int(clamping: found.attributes.byteCount)
    }

    /// Creates the main file or extends an empty one; nil if creation was not requested.
    private mutating func makeMain(
        over empty: NFSFileHandle?,
        deadline: MonotonicInstant
    ) throws(NFSError) -> NFSFile? {
        guard let createByteCount else { return nil }
        let name = NFSDevice.mainName
        var file = empty
        if file == nil {
            file = try session.lend(.closed(address)) { session throws(NFSError) in
                try session.create(name, in: session.root, deadline: deadline)
            }
        }
        made.insert(.main)
        guard let file else { return nil }
        return try session.lend(.closed(address)) { session throws(NFSError) in
            try session.extend(file, to: createByteCount, name: name, deadline: deadline)
            return try session.lookUp(name, in: session.root, deadline: deadline)
        }
    }

    /// Reads the layout from the header without authenticating it; callers do that.
    mutating func findLayout(deadline: MonotonicInstant) throws(NFSError) {
        guard let main else { throw .closed(address) }
        let count = min(StatefileRecognition.largestHeaderBytes, facts.byteCount / 512 * 512)
        guard count > 0 else { return }
        var first = AlignedBuffer(minimumByteCount: count)
        let part = NFSReadPart(file: main, offsetBytes: 0, byteCount: count, bufferOffset: 0)
        try session.lend(.closed(address)) { session throws(NFSError) in
            try session.read([part], into: &first, name: NFSDevice.mainName, deadline: deadline)
        }
        let header: StatefileHeader
        let isReady: Bool
        switch first.withBytes(in: 0..<count, { StatefileRecognition.recognise($0) }) {
        case .ready(let found): (header, isReady) = (found, true)
        case .unfinishedFormat(let found): (header, isReady) = (found, false)
        case .empty, .damaged, .newerFormat, .foreign:
            layout = nil
            return
        }
        let parts = [RunPart.ballots, .poolRecords]
        let directories = try session.lend(.closed(address)) { session throws(NFSError) in
            try session.lookUp(parts.map(\.directoryName), in: session.root, deadline: deadline)
        }
        layout = Layout(
            header: header,
            isReady: isReady,
            ballots: directories[0]?.handle,
            records: directories[1]?.handle
        )
    }

    // MARK: the file of this run

    private mutating func confirmOwnFile(deadline: MonotonicInstant) throws(NFSError) {
        guard var writer, let directory = layout?.directory(writer.part) else { return }
        try session.lend(.closed(address)) { session throws(NFSError) in
            try writer.confirm(in: directory, over: &session, deadline: deadline)
        }
        self.writer = writer
    }

    /// With less time than this, work is left to the next round, because a timeout ends the session.
    ///
    /// The value is below the time that `open` gets in every profile.
    private static var leastTime: TimeSpan { .milliseconds(100) }

    private mutating func startRunIfDue(deadline: MonotonicInstant) throws(NFSError) {
        let now = clock.now()
        guard var writer, writer.isDue(at: now), deadline - now >= NFSDevice.leastTime else { return }
        guard let layout, layout.isReady, let directory = layout.directory(writer.part) else { return }
        defer { self.writer = writer }
        try session.lend(.closed(address)) { session throws(NFSError) in
            try writer.start(in: directory, header: layout.header, over: &session, deadline: deadline)
        }
        // Late writes now land in unlinked files.
        if writer.own != nil { lateWrites.mayLand = false }
    }

    /// Replaces the file that a late write may land in with a new run file.
    package mutating func settle(until deadline: MonotonicInstant) {
        guard session?.isOpen == true else { return }
        do throws(NFSError) { try startRunIfDue(deadline: deadline) } catch { _ = fail(error) }
    }

    // MARK: errors

    /// Notes a failure of a request.
    func fail(_ error: NFSError) -> StatefileError {
        figures.record(.failed, at: clock.now())
        // The formatter recognises this error as a missing statefile.
        if case .refused(_, .lookingUp(NFSDevice.mainName), .noSuchName) = error {
            return .cannotOpen(
                SystemError(call: "lookup", subject: "\(address)/\(NFSDevice.mainName)", code: 2)
            )
        }
        return .transport(error)
    }

    /// Records a request's latency and marks the path as active.
    func record(since start: MonotonicInstant) {
        figures.record(.active, at: clock.now())
        figures.record(latency: clock.now() - start)
    }
}
