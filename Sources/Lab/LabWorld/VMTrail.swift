/// What the checker keeps of one machine's writes, taken in the order in which they landed.
///
/// Everything that is wrong can be told from it, so that no write has to be looked at twice.
struct VMTrail: Sendable {
    private let vm: String
    private let hostsHaveOwnClocks: Bool
    /// When the newest write landed that was taken.
    private(set) var lastLanded = Int64.min
    /// What is wrong with the numbers, and with who says to have written them.
    private(set) var counterFindings: [CheckFinding] = []
    private(set) var identityFindings: [CheckFinding] = []

    private var known: [String: VMRun] = [:]
    private var stays: [String: (path: String, count: Int)] = [:]
    private var newestNumbers: [String: UInt64] = [:]
    private var clashes: Set<String> = []
    /// Who wrote each number last: one entry a write, so names are kept once, and their places here.
    private var users: [UInt64: User] = [:]
    private var names: [String] = []
    private var places: [String: Int32] = [:]
    /// The newest writes, for a look at the disk, which holds no older ones.
    private var recent: [LoggedWrite] = []

    private struct User {
        var run: Int32
        var path: Int32
    }
    /// More than a disk holds, and than a guest writes while the disks are read.
    private static let recentCount = 4 * Int(GuestRecord.slotCount)

    init(vm: String, hostsHaveOwnClocks: Bool) {
        (self.vm, self.hostsHaveOwnClocks) = (vm, hostsHaveOwnClocks)
    }

    /// The runs in the order in which they began.
    var runs: [VMRun] {
        known.values.sorted {
            ($0.firstIssued, $0.firstCounter, $0.run) < ($1.firstIssued, $1.firstCounter, $1.run)
        }
    }

    /// Takes the next write; none that landed earlier may follow.
    mutating func take(_ write: LoggedWrite) {
        precondition(write.landed >= lastLanded, "writes are taken in the order in which they landed")
        lastLanded = write.landed
        checkIdentity(write)
        checkCounter(write)
        follow(write)
        if recent.count >= 2 * VMTrail.recentCount { recent.removeFirst(VMTrail.recentCount) }
        recent.append(write)
    }

    // MARK: Runs

    /// What a guest says just before the call, but never later than the service saw it.
    private func issued(_ write: LoggedWrite) -> Int64 {
        hostsHaveOwnClocks ? write.arrived : min(write.record.issued, write.arrived)
    }

    /// A virtual machine that is moved while it runs keeps its run's name, and may come back: each stay on a
    /// host counts as a run.
    private mutating func follow(_ write: LoggedWrite) {
        let record = write.record
        var stay = stays[record.run] ?? (write.path, 0)
        if hostsHaveOwnClocks, stay.path != write.path { stay = (write.path, stay.count + 1) }
        stays[record.run] = stay
        let key = write.path + " " + record.boot + " " + record.run + " \(stay.count)"
        var run =
            known[key]
            ?? VMRun(
                vm: vm,
                host: write.path,
                boot: record.boot,
                run: record.run,
                pid: record.pid,
                firstIssued: issued(write),
                lastIssued: issued(write),
                lastLanded: write.landed,
                writeCount: 0,
                firstCounter: record.counter,
                lastCounter: record.counter
            )
        run.firstIssued = min(run.firstIssued, issued(write))
        run.lastIssued = max(run.lastIssued, issued(write))
        run.lastLanded = max(run.lastLanded, write.landed)
        run.writeCount += 1
        run.firstCounter = min(run.firstCounter, record.counter)
        run.lastCounter = max(run.lastCounter, record.counter)
        known[key] = run
    }

    // MARK: Numbers

    private mutating func place(of name: String) -> Int32 {
        if let place = places[name] { return place }
        names.append(name)
        places[name] = Int32(names.count - 1)
        return Int32(names.count - 1)
    }

    private mutating func checkCounter(_ write: LoggedWrite) {
        let record = write.record
        let present = User(run: place(of: record.run), path: place(of: write.path))
        let former = users.updateValue(present, forKey: record.counter)
        if let former, former.run != present.run {
            let user = names[Int(former.run)]
            // Once for each pair of runs: the first number tells the story.
            if clashes.insert([user, record.run].sorted().joined(separator: " ")).inserted {
                counterFindings.append(
                    finding(
                        .counter,
                        "number \(record.counter) was written by run \(user) and by run \(record.run) on "
                            + "\(write.path): one of the two did not read the other's last record"
                    )
                )
            }
        } else if let former, hostsHaveOwnClocks, former.path != present.path,
            clashes.insert(record.run).inserted
        {
            counterFindings.append(
                finding(
                    .twoWriters,
                    "run \(record.run) wrote number \(record.counter) on \(names[Int(former.path)]) and on "
                        + "\(write.path): two copies of it run"
                )
            )
        }
        let before = newestNumbers.updateValue(record.counter, forKey: record.run)
        if let before, record.counter != before + 1, record.counter != before {
            counterFindings.append(
                finding(
                    .counter,
                    "run \(record.run) on \(write.path) wrote number \(record.counter) after \(before): a write "
                        + "is missing in the log or landed out of order"
                )
            )
        }
    }

    private func finding(_ kind: CheckFinding.Kind, _ sentence: String) -> CheckFinding {
        CheckFinding(kind: kind, vm: vm, sentence: "\(vm): \(sentence)")
    }

    // MARK: Names

    /// A guest that was moved while it ran may have made its next record before and write it after.
    private mutating func checkIdentity(_ write: LoggedWrite) {
        let record = write.record
        let hasJustMoved = hostsHaveOwnClocks && stays[record.run]?.path == record.host
        guard record.vm != vm || (record.host != write.path && !hasJustMoved) else { return }
        identityFindings.append(
            finding(
                .identity,
                "a record names machine \(record.vm) on \(record.host), but it came to the disk "
                    + "\(write.file) through \(write.path)"
            )
        )
    }

    // MARK: The disk

    /// Compares what lay on the machine's disk at `takenAt` with the writes that had landed by then and
    /// later.
    func compare(disk records: [GuestRecord], takenAt: Int64) -> CheckFinding? {
        let onDisk = records.max { $0.counter < $1.counter }
        let landed = recent.filter { $0.landed < takenAt }.max { $0.record.counter < $1.record.counter }?
            .record
        let isLogged = onDisk.map { record in recent.contains { $0.record == record } } ?? true
        if isLogged, (landed?.counter ?? 0) <= (onDisk?.counter ?? 0) { return nil }
        return finding(
            .disk,
            "the newest record on the disk is '\(onDisk?.text ?? "none")', the newest in the logs is "
                + "'\(landed?.text ?? "none")': somebody wrote past the disk services"
        )
    }
}
