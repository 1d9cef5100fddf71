import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// Checks that a VM's images are on its own storage, and that nobody else writes them (decision 0330).
///
/// `Inspector` asks it in the background, and each start asks again. Every call but `track` may block.
struct StorageChecks: Sendable {
    let counters: CounterStore
    private let activity: ImageActivity
    private let emulator: Emulator

    /// How long a start waits for a file server; without an answer the check is unknown, and forbids nothing.
    private static let timeout = TimeSpan.seconds(3)

    init(hostName: String, runDirectory: String?) {
        counters = CounterStore(hostName: hostName)
        activity = ImageActivity(counters: counters)
        emulator = Emulator(runDirectory: runDirectory, guestCgroup: nil)
    }

    func track(_ vms: [TrackedVM], running: Set<String>) {
        counters.track(recorded: Set(vms.flatMap { $0.homes?.files.values.compactMap(\.counter) ?? [] }))
        activity.track(Set(vms.map(\.uuid)), running: running)
    }

    // MARK: In the background

    /// What must be watched, so that `inspect` is repeated when its result may change.
    func needs(of vm: TrackedVM, _ placed: PlacedDisks, runsHere: Bool) -> [HostNeed] {
        guard !runsHere else { return placed.written.map { .path($0.path) } }
        guard !vm.hookProvidesDisks else { return [] }
        return counterFiles(of: vm, placed).map { .counter(directory: $1.directory, id: $1.id) }
    }

    /// The result for this host, and the files of the VM's run if that is here.
    func inspect(_ vm: TrackedVM, _ checks: StartChecks, snapshot: LibvirtSnapshot?) -> (
        CheckResult, DiskHomes?
    ) {
        let placed = checks.placed
        let isMissing = !vm.hookProvidesDisks && placed.written.contains { DiskImages.isMissing($0.path) }
        if isMissing { activity.setImageMissing(true, of: vm.uuid) }
        guard let domain = snapshot?.domain(vm.uuid) else {
            counters.release(vm.uuid)
            guard !vm.hookProvidesDisks else { return (.passed, nil) }
            // A VM that has just entered the pool runs before the record says so.
            let isWaiting = vm.isDesiredOn && vm.homes?.order ?? 0 != 0 && activity.ranUntil(vm.uuid) != .max
            let result = result(of: vm, placed)
            // Leave the short wait for late writes to the start, because this result stands for seconds.
            let changing =
                isWaiting && result.obstacle == nil
                ? changingImage(of: vm, placed, hasChangedHost: !vm.isHome, over: .seconds(2)) : nil
            if !isMissing, changing == nil { activity.setImageMissing(false, of: vm.uuid) }
            return (changing.map(CheckResult.failed) ?? result, nil)
        }
        if !isMissing { activity.setImageMissing(false, of: vm.uuid) }
        guard var homes = vm.ownRun, !domain.isIncoming else { return (.passed, nil) }
        // Report no files then: the counter beside the new file would make a copy the VM's storage.
        if let state = snapshot?.texts[vm.uuid]?.state,
            let disk = emulator.replacedDisk(state: state, checks.connection)
        {
            counters.release(vm.uuid)
            return (.failed(.replacedImage(disk: disk)), nil)
        }
        homes.files = files(of: vm, placed)
        return (.passed, homes)
    }

    /// The files of a VM that runs here, with the counters that this host keeps beside them.
    private func files(of vm: TrackedVM, _ placed: PlacedDisks) -> [String: DiskHomes.File] {
        var directories: [String: String] = [:]
        for (_, name, path) in placed.written {
            if let directory = DiskImages.directory(ofImage: path), directory.isShared {
                directories[name] = directory.path
            }
        }
        let series = counters.series(in: Set(directories.values), for: vm.uuid)
        var files = placed.homes
        for (name, directory) in directories {
            let (id, hasFailed) = series[directory] ?? (nil, true)
            // Without a counter of its own, keep the former one, which still exposes older copies.
            let former = vm.homes?.files[name]?.counter.flatMap { CounterFile(directory: directory, id: $0) }
            files[name]?.counter =
                id ?? former.flatMap { counters.finding(of: $0, age: .seconds(1)) == .behind ? nil : $0.id }
            files[name]?.isCounterStale = hasFailed ? true : nil
        }
        return files
    }

    /// Whether the images of a VM that does not run here are known to be those of its last run.
    private func result(of vm: TrackedVM, _ placed: PlacedDisks) -> CheckResult {
        var result = CheckResult.passed
        for (name, file) in counterFiles(of: vm, placed) {
            switch counters.finding(of: file, age: .seconds(1)) {
            case .current: break
            case .behind: return .failed(.copiedStorage(disk: name))
            case .unreadable(let error): result = result.and(.unknown(.inconclusive(error: error)))
            }
        }
        for (_, name, path) in placed.written {
            do throws(SystemError) { _ = try FileStatus.of(path) } catch {
                if error.name != "ENOENT" {
                    result = result.and(.unknown(.inconclusive(error: error.description)))
                }
            }
            if let recorded = vm.homes?.files[name] {
                if recorded.isCounterStale == true { result = result.and(.unknown(.noCounter(disk: name))) }
            } else if vm.isDesiredOn, DiskFile.home(of: path) != nil {
                // The VM's host is about to say which file that is.
                result = result.and(.unknown(.pending))
            }
        }
        return result
    }

    /// The counter that this host must find for each written disk, by the disk's name.
    private func counterFiles(of vm: TrackedVM, _ placed: PlacedDisks) -> [(String, CounterFile)] {
        placed.written.compactMap { _, name, path in
            guard let id = vm.homes?.files[name]?.counter, let directory = DiskImages.directory(ofImage: path)
            else {
                return nil
            }
            return CounterFile(directory: directory.path, id: id).map { (name, $0) }
        }
    }

    /// A written image that has not reached a quiet time of more than `over`.
    private func changingImage(of vm: TrackedVM, _ placed: PlacedDisks, hasChangedHost: Bool, over: TimeSpan)
        -> HostObstacle?
    {
        // Skip a shareable disk, which other VMs write.
        for (disk, name, path) in placed.written where disk.use == .write {
            let rule = ImageActivity.Rule(
                ranUntil: activity.ranUntil(vm.uuid),
                isKnownImage: vm.homes?.files[name] != nil && vm.homes?.order != 0,
                hasChangedHost: hasChangedHost
            )
            if activity.awaitedQuietTime(of: path, rule) ?? .zero > over { return .changingImage(disk: name) }
        }
        return nil
    }

    // MARK: At a start

    /// Reads the counters anew, and names a disk that lies on a copy of the VM's storage.
    func copy(_ placed: PlacedDisks, _ knowledge: DiskKnowledge) -> HostObstacle? {
        guard let vm = knowledge.vms[placed.uuid],
            case let files = counterFiles(of: vm, placed) + neighbouringCounters(of: vm, placed, knowledge),
            !files.isEmpty
        else {
            return nil
        }
        let name = BoundedCall.within(Self.timeout) { [counters] in
            files.first { counters.finding(of: $1, age: .zero) == .behind }?.0
        }
        return (name ?? nil).map { .copiedStorage(disk: $0) }
    }

    /// For each written disk that has no counter yet: that of a running VM in the same directory.
    private func neighbouringCounters(of vm: TrackedVM, _ placed: PlacedDisks, _ knowledge: DiskKnowledge)
        -> [(String, CounterFile)]
    {
        placed.written.compactMap { _, name, path in
            guard vm.homes?.files[name]?.counter == nil,
                let directory = DiskImages.directory(ofImage: path)?.path
            else { return nil }
            let others = knowledge.pool.running.sorted().lazy.flatMap {
                knowledge.vms[$0]?.homes?.files ?? [:]
            }
            let neighbour = others.first { other, file in
                file.counter != nil && DiskImages.directory(of: other) == DiskImages.directory(of: name)
                    && DiskImages.directory(ofImage: other)?.path == directory
            }
            return neighbour?.value.counter.flatMap { CounterFile(directory: directory, id: $0) }.map {
                (name, $0)
            }
        }
    }

    /// Why the pool must not start the VM here; it waits some seconds for an image that has just changed.
    func obstacle(to order: GuestSpec, _ placed: PlacedDisks, _ knowledge: DiskKnowledge) -> HostObstacle? {
        guard let vm = knowledge.vms[placed.uuid] else { return nil }
        if let copy = copy(placed, knowledge) { return copy }
        let clock = BootClock()
        let deadline = clock.now() + ImageActivity.longestQuietTime + .seconds(1)
        while let changing = changingImage(of: vm, placed, hasChangedHost: order.hasChangedHost, over: .zero)
        {
            guard clock.now() < deadline else { return changing }
            clock.sleep(until: clock.now() + .milliseconds(100))
        }
        return nil
    }
}
