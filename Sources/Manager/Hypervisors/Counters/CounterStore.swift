import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Raises this host's storage counters, and compares those of other hosts with what they have reported.
///
/// There is one *series* for each shared directory in which a VM of this host writes an image. A series has
/// a random id, and only rises. It ends with this process, or when its file is missing or too low. A copy of
/// the directory therefore lacks the file, or has a lower value than its writer has reported.
final class CounterStore: Sendable {
    /// What a counter file says about its directory.
    enum Finding: Equatable, Sendable {
        case current
        /// The file is missing, or lower than reported.
        case behind
        case unreadable(error: String)

        /// A text that changes with the finding.
        var stamp: String {
            if case .unreadable(let error) = self { error } else { self == .current ? "" : "<" }
        }
    }

    /// The state of one directory; its lock is held while the file server is asked.
    private final class Directory: Sendable {
        struct State {
            var series: (file: CounterFile, value: Int64)?
            var raisedAt = MonotonicInstant.distantPast
            var hasFailed = false
            /// By id: since when no VM refers to this host's file.
            var unusedSince: [String: MonotonicInstant] = [:]
            var sweptAt = MonotonicInstant.distantPast
        }

        let state = Mutex(State())
        let lane: String

        init(lane: String) { self.lane = lane }
    }

    private struct SharedState {
        var directories: [String: Directory] = [:]
        /// By UUID: the directories in which a VM writes here.
        var users: [String: Set<String>] = [:]
        /// The directories in which a VM has ended since the last raise.
        var owed: Set<String> = []
        /// By id: what this host has written, and the highest values that any host has reported.
        var written: [String: Int64] = [:]
        var reported: [String: Int64] = [:]
        /// The ids in the pool record; nil until it is known.
        var recorded: Set<String>?
        var readings: [CounterFile: (finding: Finding, needed: Int64, at: MonotonicInstant)] = [:]
        /// By directory: how far the file server's clock is ahead, in nanoseconds.
        var offsets: [String: (nanoseconds: Int64, at: MonotonicInstant)] = [:]
        var emulatorAccount: Account?
    }

    private let shared = Mutex(SharedState())
    private let prober = Prober<String, Never>(name: "hf-counters", slack: .seconds(1))
    /// How this host's ids begin; it removes no other file, because pools can share a directory.
    private let prefix: String
    private let clock = BootClock()

    /// How long an unused file stays, because other hosts may still have an older pool record.
    private static let keepTime = TimeSpan.seconds(600)

    init(hostName: String) { prefix = CounterStore.digits(TestFailoverTimes.hash(hostName) >> 20, 4) }

    private static func digits(_ number: UInt64, _ count: Int) -> String {
        String(String(number | 1 << 63, radix: 32).suffix(count))
    }

    /// `changed` is called with the UUID of a VM whose series has ended, failed or recovered.
    func begin(changed: @escaping @Sendable (String) -> Void) {
        prober.start { [self] paths, report in
            for path in paths {
                maintain(path).forEach(changed)
                // All directories are due together, so that the report changes only once.
                let interval = CheckTimes.counterInterval.nanoseconds
                let rest = interval - clock.now().nanoseconds % interval
                report(path, nil, .milliseconds(Int(rest / 1_000_000) + (rest < 2_000_000_000 ? 2000 : 0)))
            }
        }
    }

    func close() { prober.close() }

    /// As `DriverChecks.counters`.
    var written: [String: Int64] {
        prober.poll()
        return shared.withLock { $0.written }
    }

    func track(reported: [String: Int64]) { shared.withLock { $0.reported = reported } }
    func track(recorded: Set<String>) { shared.withLock { $0.recorded = recorded } }
    func use(emulatorAccount: Account) { shared.withLock { $0.emulatorAccount = emulatorAccount } }

    // MARK: Writing

    /// Keeps raising the counters of the directories in which a VM writes here, and returns their series.
    ///
    /// A directory that is new for the VM is raised at once, so the call may block. `id` is nil if no file
    /// could be made.
    func series(in paths: Set<String>, for uuid: String) -> [String: (id: String?, hasFailed: Bool)] {
        let former = shared.withLock { $0.users.updateValue(paths, forKey: uuid) } ?? []
        return paths.reduce(into: [:]) { all, path in
            all[path] = directory(path).state.withLock { state in
                if !former.contains(path), clock.now() - state.raisedAt > .seconds(1) { raise(path, &state) }
                return (state.series?.file.id, state.hasFailed)
            }
        }
    }

    /// Raises the counters of a VM that has ended here once more, so that an earlier copy is told from them.
    func release(_ uuid: String) {
        let paths = shared.withLock { shared in
            let paths = shared.users.removeValue(forKey: uuid) ?? []
            shared.owed.formUnion(paths)
            return paths
        }
        if !paths.isEmpty { prober.hurry(paths) }
    }

    private func directory(_ path: String) -> Directory {
        if let known = shared.withLock({ $0.directories[path] }) { return known }
        let new = Directory(lane: DiskImages.lane(of: [path]))
        return shared.withLock { shared in
            if let known = shared.directories[path] { return known }
            shared.directories[path] = new
            prober.track(shared.directories.mapValues(\.lane))
            return new
        }
    }

    /// Returns the VMs that must report their series again.
    private func maintain(_ path: String) -> [String] {
        let (users, isOwed) = shared.withLock {
            ($0.users.filter { $1.contains(path) }.keys, $0.owed.remove(path) != nil)
        }
        return directory(path).state.withLock { state in
            let former = (state.series?.file, state.hasFailed)
            if isOwed || !users.isEmpty && clock.now() - state.raisedAt > .seconds(2) { raise(path, &state) }
            sweep(path, &state, isUsed: !users.isEmpty)
            return former == (state.series?.file, state.hasFailed) ? [] : Array(users)
        }
    }

    private func raise(_ path: String, _ state: inout Directory.State) {
        let former = state.series
        let next = try? asWriter(in: path) { () throws(SystemError) -> (file: CounterFile, value: Int64)? in
            if let (file, value) = former, try file.read() ?? 0 >= value {
                try file.write(value + 1)
                return (file, value + 1)
            }
            let id = prefix + CounterStore.digits(KernelRandom.bits64(), 6)
            guard let file = CounterFile(directory: path, id: id) else { return nil }
            do throws(SystemError) { try file.write(1) } catch {
                try? file.remove()
                throw error
            }
            return (file, 1)
        }
        (state.raisedAt, state.hasFailed) = (clock.now(), next == nil)
        guard let next else { return }
        state.series = next
        shared.withLock { $0.written[next.file.id] = next.value }
    }

    /// Removes this host's files to which no VM has referred for a while.
    private func sweep(_ path: String, _ state: inout Directory.State, isUsed: Bool) {
        let now = clock.now()
        guard now - state.sweptAt > Self.keepTime, let recorded = shared.withLock({ $0.recorded }) else {
            return
        }
        state.sweptAt = now
        let kept = isUsed ? state.series?.file.id : nil
        let ids = (try? asWriter(in: path) { () throws(SystemError) in try CounterFile.ids(in: path) }) ?? []
        let unused = ids.filter { $0.hasPrefix(prefix) && $0 != kept && !recorded.contains($0) }
        state.unusedSince = Dictionary(unused.map { ($0, state.unusedSince[$0] ?? now) }) { $1 }
        for (id, since) in state.unusedSince where since != now {
            try? asWriter(in: path) { () throws(SystemError) in
                try CounterFile(directory: path, id: id)?.remove()
            }
            shared.withLock { $0.written[id] = nil }
        }
    }

    /// Tries `body` as root, as the emulator's user and as the directory's owner, for NFS with `root_squash`.
    private func asWriter<Value>(in path: String, _ body: () throws(SystemError) -> Value) throws(SystemError)
        -> Value
    {
        do throws(SystemError) { return try body() } catch {
            guard ["EACCES", "EPERM"].contains(error.name) else { throw error }
            let emulator = shared.withLock { $0.emulatorAccount }
            let owner = (try? FileStatus.of(path)).map {
                Account(user: $0.owner, group: emulator?.group ?? 65534)
            }
            for case let account? in [emulator, owner] where account.user != 0 {
                if let value = try? account.usingFiles({ () throws(SystemError) in [try body()] }) {
                    return value[0]
                }
            }
            throw error
        }
    }

    // MARK: Reading

    /// Compares the file with the highest reported value; it may block.
    ///
    /// A former finding is reused if it is younger than `age`, unless that value has risen since.
    func finding(of file: CounterFile, age: TimeSpan) -> Finding {
        let now = clock.now()
        let (former, needed) = shared.withLock {
            ($0.readings[file], max($0.reported[file.id] ?? 1, $0.written[file.id] ?? 1))
        }
        if let former, former.needed >= needed,
            now - former.at < (former.finding == .current ? age : min(age, .seconds(5)))
        {
            return former.finding
        }
        _ = directory(file.directory)
        var finding = read(file, needed: needed)
        if finding == .behind, former?.finding != .behind {
            // A failure forbids starts, so outwait the caches of FUSE and GlusterFS, which last a second.
            clock.sleep(until: clock.now() + .milliseconds(1200))
            finding = read(file, needed: needed)
        }
        shared.withLock { [finding] shared in
            if former == nil { shared.readings = shared.readings.filter { now - $1.at < Self.keepTime } }
            shared.readings[file] = (finding, needed, clock.now())
        }
        return finding
    }

    private func read(_ file: CounterFile, needed: Int64) -> Finding {
        do throws(SystemError) {
            return try asWriter(in: file.directory, file.read) ?? 0 >= needed ? .current : .behind
        } catch { return .unreadable(error: error.description) }
    }

    /// How far the file server's clock is ahead of this host's, in nanoseconds; it may block.
    ///
    /// It is 0 if no file can be made there.
    func clockOffset(of path: String) -> Int64 {
        if let known = shared.withLock({ $0.offsets[path] }), clock.now() - known.at < .seconds(60) {
            return known.nanoseconds
        }
        let file = CounterFile(directory: path, id: prefix + CounterStore.digits(KernelRandom.bits64(), 6))
        let found = BoundedCall.within(.seconds(1)) { [self] in
            let now = WallClock.nanosecondsSince1970
            let time = try? asWriter(in: path) { () throws(SystemError) in try file?.serverTime() }
            return (time ?? now) &- now
        }
        let offset = found ?? 0
        shared.withLock { $0.offsets[path] = (offset, clock.now()) }
        return offset
    }
}
