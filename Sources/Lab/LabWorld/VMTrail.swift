/// The checker's summary of one VM's writes, which are added in landing order.
///
/// The summary is enough to find every violation, so each write is read only once.
struct VMTrail: Sendable {
    private let vm: String
    private let guestsAreEmulated: Bool
    /// The landing time of the newest added write.
    private(set) var lastLanded = Int64.min
    /// The violations in counters and in writer identities.
    private(set) var counterFindings: [CheckFinding] = []
    private(set) var identityFindings: [CheckFinding] = []

    private var known: [String: VMRun] = [:]
    private var stays: [String: (path: String, count: Int)] = [:]
    private var newestNumbers: [String: UInt64] = [:]
    private var clashes: Set<String> = []
    /// The last writer of each counter value.
    ///
    /// There is one entry per write, so it holds indices into `names` to save memory.
    private var users: [UInt64: User] = [:]
    private var names: [String] = []
    private var places: [String: Int32] = [:]
    /// The newest writes, for comparison with the disk, which holds no older ones.
    private var recent: [LoggedWrite] = []

    private struct User {
        var run: Int32
        var path: Int32
    }
    /// More than a disk holds, and than a guest writes while the disks are read.
    private static let recentCount = 4 * Int(GuestRecord.slotCount)

    init(vm: String, guestsAreEmulated: Bool) {
        (self.vm, self.guestsAreEmulated) = (vm, guestsAreEmulated)
    }

    /// The runs in the order in which they began.
    var runs: [VMRun] {
        known.values.sorted {
            ($0.firstIssued, $0.firstCounter, $0.run) < ($1.firstIssued, $1.firstCounter, $1.run)
        }
    }

    /// Adds the next write in landing order.
    mutating func append(_ write: LoggedWrite) {
        precondition(write.landed >= lastLanded, "writes are taken in the order in which they landed")
        lastLanded = write.landed
        checkIdentity(write)
        checkCounter(write)
        trackMigration(write)
        if recent.count >= 2 * VMTrail.recentCount { recent.removeFirst(VMTrail.recentCount) }
        recent.append(write)
    }

    // MARK: Runs

    /// The issue time that the guest recorded, capped at the arrival time at the service.
    private func issued(_ write: LoggedWrite) -> Int64 {
        guestsAreEmulated ? write.arrived : min(write.record.issued, write.arrived)
    }

    /// A live-migrated VM keeps its run id and may return, so each stay on a host counts as a run.
    private mutating func trackMigration(_ write: LoggedWrite) {
        let record = write.record
        var stay = stays[record.run] ?? (write.path, 0)
        if guestsAreEmulated, stay.path != write.path { stay = (write.path, stay.count + 1) }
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
            // Report only the first clash for each pair of runs.
            if clashes.insert([user, record.run].sorted().joined(separator: " ")).inserted {
                counterFindings.append(
                    finding(
                        .counter,
                        "number \(record.counter) was written by run \(user) and by run \(record.run) on "
                            + "\(write.path): one of the two did not read the other's last record"
                    )
                )
            }
        } else if let former, guestsAreEmulated, former.path != present.path,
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

    private func finding(_ kind: CheckFinding.Kind, _ message: String) -> CheckFinding {
        CheckFinding(kind: kind, vm: vm, message: "\(vm): \(message)")
    }

    // MARK: Names

    /// Checks that a record names the right VM and host.
    ///
    /// A guest may build a record before a live migration and write it afterwards.
    private mutating func checkIdentity(_ write: LoggedWrite) {
        let record = write.record
        let hasJustMoved = guestsAreEmulated && stays[record.run]?.path == record.host
        // The emulated PCs share one boot sector, which names no VM.
        guard ![vm, ""].contains(record.vm) || (record.host != write.path && !hasJustMoved) else { return }
        identityFindings.append(
            finding(
                .identity,
                "a record names VM \(record.vm) on \(record.host), but it came to the disk "
                    + "\(write.file) through \(write.path)"
            )
        )
    }

    // MARK: The disk

    /// Compares the VM's disk contents at `takenAt` with the logged writes.
    func compare(disk records: [GuestRecord], takenAt: Int64) -> CheckFinding? {
        let onDisk = records.max { $0.counter < $1.counter }
        let landed = recent.filter { $0.landed < takenAt }.max { $0.record.counter < $1.record.counter }?
            .record
        let isLogged = onDisk.map { record in recent.contains { $0.record == record } } ?? true
        if isLogged, (landed?.counter ?? 0) <= (onDisk?.counter ?? 0) { return nil }
        return finding(
            .disk,
            "the newest record on the disk is '\(onDisk?.text ?? "none")', the newest in the logs is "
                + "'\(landed?.text ?? "none")': a write bypassed the disk services"
        )
    }
}
