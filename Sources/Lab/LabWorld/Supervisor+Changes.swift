import LabPlatform

/// The changes of a lab's pool, which are made one after the other.
struct LabChangeQueue {
    /// The first one is in progress.
    var open: [(change: LabChange, member: Int)] = []
    /// The process that makes the first one.
    var process: Int32?
    /// The hosts that are outside the pool once all changes are made.
    var removed: Set<Int> = []
    /// The hosts that use their spare address once all changes are made.
    var moved: Set<Int> = []
    /// The times differ from the lab's profile once all changes are made.
    var hasOtherTimes = false
    /// The hosts that have got a spare address; they keep it across boots.
    var withSpareAddress: Set<Int> = []
}

/// Changes of the running pool.
extension Supervisor {
    /// Queues a change, whose commands run on `member`; nil for the first host that can.
    func request(_ change: LabChange, via member: Int? = nil) throws(LabError) {
        var subject = 0
        switch change {
        case .rotateKey: break
        case .set(let setting):
            if setting.hasPrefix("timing.") { changes.hasOtherTimes = setting != usualTimes }
        case .address(let host, let isSpare):
            if isSpare { changes.moved.insert(host) } else { changes.moved.remove(host) }
            if changes.withSpareAddress.insert(host).inserted, isOn(hosts[host - 1]) {
                try topology?.addSpareAddress(host)
            }
        case .remove(let host):
            subject = host
            changes.removed.insert(host)
            changes.moved.remove(host)
        case .add(let host), .replace(let host):
            subject = host
            changes.removed.remove(host)
            changes.moved.remove(host)
        }
        let able = hosts.filter { $0.index != subject && !changes.removed.contains($0.index) }
        changes.open.append((change, member ?? (able.first { isOn($0) } ?? able.first)?.index ?? 1))
        try startNextChange()
    }

    /// Queues the changes that give the pool its hosts, addresses and times back.
    func undoChanges() throws(LabError) {
        for host in changes.removed.sorted() { try request(.add(host: host)) }
        for host in changes.moved.sorted() { try request(.address(host: host, isSpare: false)) }
        if changes.hasOtherTimes { try request(.set(usualTimes)) }
    }

    private var usualTimes: String { "timing.profile=\(plan.profile)" }

    private func startNextChange() throws(LabError) {
        guard changes.process == nil, let (change, member) = changes.open.first else { return }
        switch change {
        case .add(let host), .replace(let host): try renew(hosts[host - 1])
        case .set, .rotateKey, .address, .remove: break
        }
        let log = try LabDescriptor(path: paths.changeLog, flags: OpenFlags.appendToLog)
        let words = ["change", plan.directory, LabJSON.line(change), "\(member)"]
        let start = ProgramStart(plan.binaries + "/holdfast-lab-host", words)
        changes.process = try Processes.start(start, output: log, errors: log)
    }

    /// Turns a host into a new machine without Holdfast's files, and boots it.
    private func renew(_ host: LabHost) throws(LabError) {
        hostEnded(host, cause: "power-off", staysOff: true)
        for file in [host.paths.configuration, host.paths.key, host.paths.hardwareId] {
            FileTree.remove(file)
        }
        try emptyState(of: host)
        host.power = .booting(due: LabClock.now)
        bootDue()
    }

    func changeEnded(_ end: ProcessEnd) {
        let sentence = changes.open.removeFirst().change.sentence
        changes.process = nil
        note("", "lab", "\(end == .exited(0) ? "done" : "given up"): \(sentence)")
        if end != .exited(0) { broken.append("this change failed: \(sentence); see \(paths.changeLog)") }
        do { try startNextChange() } catch { broken.append("\(error)") }
    }
}
