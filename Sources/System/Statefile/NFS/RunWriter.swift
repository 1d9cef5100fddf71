import LinuxPlatform
import PoolModel
import StatefileLayout

/// Writes one kind of run files for a host.
///
/// The writer creates this run's file, and a new one whenever a write has an unknown outcome. The server may
/// execute that write at any later time, so the old file is abandoned for good.
struct RunWriter: Sendable {
    /// The host's name in the host table.
    let hostName: String
    /// The writer's row, if the pool configuration gives it.
    var hostRow: Int?
    let part: RunPart
    private let numbers: RunNumberFile
    /// The file that is written to; nil while there is none.
    private(set) var own: Own?
    /// Why there is no file.
    private(set) var obstacle = "it was not tried yet"
    /// When the last attempt was made.
    private var triedAt = MonotonicInstant.distantPast
    /// The generation of the first file; no file is created for another generation.
    private var generation: PoolGeneration?

    /// A file of this run.
    struct Own: Sendable {
        let name: RunFileName
        let handle: NFSFileHandle
        let row: Int
    }

    /// An unfinished start, which continues in the next round.
    private var progress: Progress?

    private struct Progress: Sendable {
        var decider: RunFileStart<RunArea>
        var answer = RunFileStart<RunArea>.Answer.done
        var made: Made?
        let row: Int
    }

    private struct Made: Sendable {
        let handle: NFSFileHandle
        let area: RunArea
    }

    /// The delay after the server refuses an attempt.
    private static let pause = TimeSpan.seconds(2)

    init(hostName: String, part: RunPart, stateDirectory: String) {
        self.hostName = hostName
        self.part = part
        numbers = RunNumberFile(directory: stateDirectory, part: part)
    }

    /// Whether the next attempt is due.
    func isDue(at now: MonotonicInstant) -> Bool {
        own == nil && (progress != nil || now >= triedAt + RunWriter.pause)
    }

    /// Abandons the current file, because it is gone or a write to it has an unknown outcome.
    mutating func giveUp(_ reason: String) {
        own = nil
        progress = nil
        obstacle = reason
        triedAt = .distantPast
    }

    /// Abandons the start, because requests of the ended session may still land.
    ///
    /// A new start begins with the next session.
    mutating func sessionEnded() {
        progress = nil
        triedAt = .distantPast
    }

    /// Checks that this run's file still exists under its name, and abandons it if not.
    mutating func confirm(
        in directory: RunDirectory,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        guard let own else { return }
        let found = try session.lookUp(own.name.description, in: directory.handle, deadline: deadline)
        if found?.handle != own.handle { giveUp("\(directory.path(own.name.description)) is gone") }
    }

    /// Starts or continues creating a run file, following `RunFileStart`.
    ///
    /// No step begins after half the time to `deadline`. The next call continues, so a slow server finishes
    /// over several rounds. Afterwards `own` is the file, or `obstacle` says why there is none. Throws if the
    /// session has ended.
    mutating func start(
        in directory: RunDirectory,
        header: StatefileHeader,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        let now = BootClock().now()
        var current: Progress
        if let progress {
            current = progress
        } else {
            triedAt = now
            guard let fresh = begin(header) else { return }
            current = fresh
        }
        progress = nil
        let pausesAt = now + (deadline - now) / 2
        do throws(NFSError) {
            while own == nil {
                let order = current.decider.next(current.answer)
                current.answer = .done
                let goesOn = try carryOut(order, &current, in: directory, over: &session, deadline: deadline)
                guard goesOn else { return }
                if BootClock().now() >= pausesAt {
                    obstacle = "it is being made"
                    progress = current
                    return
                }
            }
        } catch {
            obstacle = error.description
            if !session.isOpen { throw error }
        }
    }

    private mutating func begin(_ header: StatefileHeader) -> Progress? {
        guard let row = header.host(named: hostName)?.row ?? hostRow, row < header.geometry.hostCount else {
            obstacle = "the host table does not name \(hostName)"
            return nil
        }
        guard generation == nil || generation == header.generation else {
            obstacle = "the statefile was reformatted since this process started"
            return nil
        }
        generation = header.generation
        let decider = RunFileStart<RunArea>(
            row: row,
            hostCount: header.geometry.hostCount,
            lastRun: numbers.read(),
            nonce: KernelRandom.bits64()
        )
        return Progress(decider: decider, row: row)
    }

    /// Executes one order; false if the start has finished, or has failed and set `obstacle`.
    private mutating func carryOut(
        _ order: RunFileStart<RunArea>.Order,
        _ current: inout Progress,
        in directory: RunDirectory,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) -> Bool {
        switch order {
        case .list:
            let names = try session.list(directory.handle, name: directory.name, deadline: deadline)
            current.answer = .names(names)
        case .sweep(let name):
            try session.remove(name, in: directory.handle, deadline: deadline)
        case .keepRun(let run):
            numbers.keep(run)
        case .read(let file):
            current.answer = .content(try directory.read(file, over: &session, deadline: deadline))
        case .make(let name, let area):
            let handle = try directory.make(name, holding: area, over: &session, deadline: deadline)
            current.made = Made(handle: handle, area: area)
        case .rename(let name, let file):
            try session.rename(name, to: file.description, in: directory.handle, deadline: deadline)
        case .merge(let area):
            let file = current.decider.own.description
            guard let made = current.made else { preconditionFailure("what is merged was made before") }
            try directory.write(
                area,
                besides: made.area,
                to: made.handle,
                file,
                over: &session,
                deadline: deadline
            )
        case .remove(let file):
            try session.remove(file.description, in: directory.handle, deadline: deadline)
        case .begin:
            guard let made = current.made else { preconditionFailure("a run that begins has a file") }
            own = Own(name: current.decider.own, handle: made.handle, row: current.row)
            return false
        case .giveUp:
            obstacle =
                "no file of row \(current.row) in \(directory.name) holds a whole record:"
                + " run 'holdfast pool create --force'"
            return false
        }
        return true
    }
}
