import DaemonAPI
import FailoverPlanner
import Health
package import ManagerAPI
package import PoolModel

/// Builds reports for operators from one `ManagerView`, on the control socket's thread.
///
/// A builder is made for one question, and changes nothing. Its extensions make the lists, the conditions,
/// `why`, `pool check` and the forecasts.
///
/// It asks a `RecordTransaction`, as the master does, so what a report predicts is what the master would
/// decide. It shows the guests of a host that has stopped reporting as unknown, and not as they last were.
package struct ReportBuilder {
    let view: ManagerView
    var liveset: LivesetSnapshot
    var record: PoolRecord?
    var reports: [Int: ManagerReport]
    /// The other members that have stopped reporting; what they said last is not current.
    let muteHosts: Set<Int>
    /// High availability is off, and the liveset is the one that its first master would have.
    var assumesArming = false

    package init(_ view: ManagerView) {
        self.view = view
        liveset = view.knownLiveset
        record = view.record
        reports = view.reports
        let (known, silent) = (liveset, view.core?.silentHosts ?? [])
        let judges = known.poolState != .disabled && known.isMember && known.canReport(known.own)
        muteHosts =
            judges ? Set(known.members.keys.filter { !known.canReport($0) || silent.contains($0) }) : []
    }

    func name(_ row: Int) -> String { liveset.name(row) }

    // MARK: VMs

    func vm(_ entry: VMEntry, _ transaction: RecordTransaction) -> VMReport {
        var report = VMReport()
        report.name = entry.name
        report.memoryMiB = entry.spec.memoryMiB
        report.haRestartPriority = entry.spec.priority
        report.order = entry.spec.order
        report.startDelaySeconds = entry.spec.startDelaySeconds
        report.failures = entry.health.failures
        report.isDesiredOn = entry.desired.isOn
        report.uuid = entry.uuid
        report.policy = entry.spec.policy
        report.blockedReason = entry.preconditions.holds.reason
        report.home = entry.ownership.home.map { name($0.host) }
        if let own = entry.ownership.home.flatMap({ reports[$0.host] }), let record,
            entry.awaitsHome(own, record.version)
        {
            report.awaitsHome = true
        }
        report.settings = entry.spec.changedTexts
        if entry.isMoving { report.isMoving = true }
        report.host = entry.startOrders.first.map { name($0.host) }
        report.orderID = entry.startOrders.first.map { "\($0.orderID)" }
        let status = addState(of: entry, to: &report, transaction)
        var remarks = transaction.remarks(on: entry, status)
        if let media = entry.storage.missingMedia { remarks.append(.mediumMissing(media: media)) }
        if let move = entry.storage.move, move.isOpen, move.step(reports)?.stage != .finishing {
            report.diskMovePercent = move.percent(reports)
            report.diskMoveMinutesLeft = move.step(reports)?.minutesLeft
            remarks.append(.disksMoving(target: "\(move.request.target)", progress: move.words(reports)))
        }
        report.describe(status, remarks)
        return report
    }

    /// Sets the VM's state, and returns its status as far as this host can know it.
    private func addState(of entry: VMEntry, to report: inout VMReport, _ transaction: RecordTransaction)
        -> VMStatus
    {
        let status = transaction.status(of: entry)
        guard let startOrder = entry.startOrders.first else {
            report.state = !view.hasReadAreas ? .unknown : entry.desired.isOn ? .waiting : .off
            return assumesArming && entry.desired.isOn && entry.preconditions.holds.isEmpty
                ? .awaitsHighAvailability : status
        }
        let host = name(startOrder.host)
        // Without a view, a host that is not in the liveset is not known to be dead.
        guard view.hasReadAreas, liveset.epoch > 0 else {
            let own = view.guests.first { $0.isRun(of: entry) }
            report.state = own.map { VMReport.State($0.state) } ?? .unknown
            report.detail = own?.detail
            return own == nil ? .lastKnown(host: host) : .running(host: host)
        }
        switch transaction.evidence.standing(of: startOrder, on: entry) {
        case .running where muteHosts.contains(startOrder.host):
            report.state = .unknown
            return .hostSilent(host: host, last: status)
        case .running(let guest):
            report.state = entry.desired.isOn ? VMReport.State(guest.state) : .stopping
            report.detail = guest.detail
            report.awaitsReadiness = guest.awaitsReadiness
        case .pending: report.state = .starting
        case .unknown(let cause):
            report.state = .unknown
            return cause
        case .hostDead, .done, .lapsed, .withdrawn: report.state = entry.desired.isOn ? .waiting : .off
        }
        return status
    }

    /// Sets the protection of a VM; `conditions` are those that leave it unprotected.
    private func addProtection(
        of entry: VMEntry,
        to report: inout VMReport,
        _ judge: ProtectionJudge,
        _ conditions: [Condition]
    ) {
        report.risk = conditions.first?.message()
        report.localDisk = conditions.first { $0.code == .vmLocalDisk }?.details["disk"]
        guard entry.spec.priority != .unprotected, liveset.isMember, !assumesArming else { return }
        guard let verdict = judge.verdict(on: entry) else {
            report.risk = report.risk ?? judge.confinement(of: entry)?.message()
            return
        }
        report.protection = conditions.contains { $0.code != .vmUnverified } ? .atRisk : verdict.protection
        if entry.spec.priority == .restart, report.risk == nil {
            report.risk = judge.finding(about: entry, verdict)?.message()
        }
    }

    package func list() -> VMListReport {
        var report = VMListReport()
        let judge = makeJudge()
        report.conditions = vmConditions(judge).filter(\.severity.reducesProtection).ranked
        let risks = Dictionary(grouping: report.conditions.filter(\.leavesVMUnprotected), by: \.subject.name)
        let general = report.conditions.filter { $0.code == .hostServesStatefile }
        if let judge {
            report.vms = judge.transaction.record.vms.map { entry in
                var vm = vm(entry, judge.transaction)
                addProtection(of: entry, to: &vm, judge, (risks[entry.name] ?? []) + general)
                return vm
            }
        }
        addProofs(to: &report.vms)
        report.outside = outside
        report.mirrors = record?.mirrors?.map { self.report(of: $0, usedBy: record?.user(of: $0)) }
        report.unlistedHosts = unlistedHosts
        report.record = record?.version ?? .zero
        report.master = liveset.master.map(name)
        report.warnings = warnings()
        report.stopGraceSeconds = record?.settings.stopGraceSeconds
        report.awaitedHosts = record?.awaitedHosts
        return report
    }

    private func addProofs(to vms: inout [VMReport]) {
        let hosts = liveset.rows.compactMap { row in
            reports[row]?.hypervisor?.inspection.proofs.map { (name: name(row), times: $0.byKey) }
        }
        for index in vms.indices where !hosts.isEmpty {
            let key = TestFailoverTimes.key(of: vms[index].uuid)
            let found = hosts.compactMap { host in host.times[key].map { (host.name, $0) } }
            guard !found.isEmpty else { continue }
            vms[index].provedOn = Dictionary(found.sorted { $0.1 > $1.1 }.prefix(8)) { first, _ in first }
        }
    }

    package func rules() -> RuleListReport {
        var report = RuleListReport()
        report.rules = record?.settings.rules ?? []
        report.broken = record.map { transaction($0).brokenRules } ?? []
        return report
    }

    /// The record with the changes that hosts have reported; no master takes them over while HA is off.
    package var followedRecord: PoolRecord? {
        guard let record else { return nil }
        var input = transaction(record).input
        if let copy = view.copy {
            var own = input.reports[copy.own] ?? ManagerReport(host: copy.own, boot: copy.boot)
            let others = (own.hypervisor?.drifts ?? []).filter { $0.ownersBeat != nil }
            own.hypervisor = own.hypervisor ?? HypervisorReport()
            own.hypervisor?.drifts = copy.drifts + others
            input.reports[copy.own] = own
        }
        input.budget = RecordBudget(bytes: .max)
        var followed = RecordTransaction(input)
        followed.syncDefinitions()
        return followed.record
    }

    /// The settings in the pool record; nil unless the record areas were read a moment ago.
    package func settings(now: MonotonicInstant) -> RecordSettings? {
        guard let core = view.core, let readAt = view.readAt, now - readAt <= ManagerReport.silence,
            view.errors[.recordReading] == nil
        else { return nil }
        // A pool that was never enabled has no record.
        return record?.settings ?? (core.damaged.isEmpty ? RecordSettings() : nil)
    }

    package func why(_ name: String, time: (Int64) -> String) -> VMWhyReport? {
        guard let record, let entry = record.vm(name) else { return nil }
        var report = VMWhyReport()
        let judge = ProtectionJudge(transaction(record))
        report.vm = vm(entry, judge.transaction)
        let risks = conditions(of: entry, judge).filter(\.leavesVMUnprotected).ranked
        addProtection(of: entry, to: &report.vm, judge, risks)
        report.standbys = judge.rows(for: entry)
        report.disks = entry.needs.map { $0.disks?.keys.sorted() ?? $0.storages }
        report.networks = entry.needs?.networks
        report.messages = ["\(entry.name) \(report.vm.note)"] + messages(entry, time) + warnings()
        report.proofs = entry.startOrders.first?.proofs ?? entry.release?.proofs ?? []
        report.history = record.history.entries.filter { $0.vm == name }
        return report
    }

    private func messages(_ entry: VMEntry, _ time: (Int64) -> String) -> [String] {
        var messages: [String] = []
        if let home = entry.ownership.home {
            messages.append("its home is \(name(home.host)): libvirt has its definition there")
        }
        if let startOrder = entry.startOrders.first {
            let cause =
                switch startOrder.cause {
                case .requested: "the operator wants it on"
                case .found: "it was found running there"
                case .moved: "it was moved there"
                case .hostLost, .crashed, .failedStart, .orderVoid:
                    entry.release?.end.description ?? startOrder.cause.rawValue
                }
            messages.append(
                "\(name(startOrder.host)) was chosen at \(time(startOrder.wallSeconds)): \(cause)"
            )
        } else if let release = entry.release {
            messages.append("before that: \(release.end)")
        }
        for rule in record?.settings.rules ?? [] where rule.vms.contains(entry.name) {
            messages.append(
                "it is in the \(rule.isRequired ? "required" : "preferred") rule '\(rule.name)' (\(rule.kind.rawValue))"
            )
        }
        if entry.health.failures > 0 {
            messages.append("\(entry.health.failures) failed starts or early exits in a row")
        }
        switch entry.spec.priority {
        case .restart: break
        case .bestEffort: messages.append("it is restarted if protected VMs leave capacity (best-effort)")
        case .unprotected: messages.append("it is not protected: when its host is lost it stays off")
        }
        return messages
    }

    func transaction(_ record: PoolRecord) -> RecordTransaction {
        RecordTransaction(
            asking: record,
            liveset: liveset,
            reports: reports,
            silent: view.core?.silentHosts,
            mutation: view.core?.orders.mutation
        )
    }

    // MARK: Hosts, history, status

    package func host(_ row: Int) -> HostWhyReport {
        var report = HostWhyReport()
        report.host = name(row)
        if let transaction = record.map(transaction) {
            report.vms = transaction.record.vms(on: row).map { vm($0, transaction) }
        }
        report.messages = messages(host: row)
        report.failures = record?.history.failures.filter { $0.host == name(row) } ?? []
        report.history =
            record?.history.entries.filter { entry in
                entry.host == row || entry.proofs.contains { $0.index == row }
            } ?? []
        return report
    }

    private func messages(host row: Int) -> [String] {
        guard let core = view.core, let report = core.payloads[row]?.report else {
            return ["its manager has never written into the pool record"]
        }
        var messages = [
            "its last report: \(report.totalMiB) MiB for VMs, \(report.running.count) running"
        ]
        if let versions = view.hypervisorVersions[name(row)] { messages.append("it has \(versions)") }
        if let obstacle = record.flatMap({ transaction($0).targetObstacle(row) }) {
            messages.append("it takes no further VMs: it \(obstacle)")
        }
        for (vm, reason) in report.waiting.sorted(by: { $0.key < $1.key }) {
            messages.append("the start of \(vm) waits there: \(reason)")
        }
        if let damage = core.damaged[row] { messages.append("its record area is damaged: \(damage)") }
        return messages
    }

    package func history(_ command: HistoryCommand) -> PoolHistoryReport {
        var report = PoolHistoryReport()
        let (vm, since, from) = (command.vm, command.since ?? 0, command.sinceWallSeconds ?? .min)
        report.outages = (record?.history.outages ?? []).filter {
            $0.vm == vm ?? $0.vm && $0.ended?.latest ?? .max >= from
        }
        if let begun = record?.history.outagesSince, command.sinceWallSeconds != nil {
            report.recordedSince = record?.vms.reduce(into: [:]) { all, entry in
                if entry.name == vm ?? entry.name {
                    all[entry.name] = max(begun, entry.recordedSince ?? begun)
                }
            }
        }
        report.hosts = view.hosts
        report.failures = record?.history.failures ?? []
        report.count = record?.history.count ?? 0
        report.entries =
            record?.history.entries.filter { entry in
                entry.number > since && entry.wallSeconds >= from && (vm == nil || entry.vm == vm)
            } ?? []
        return report
    }

    package func status(now: MonotonicInstant) -> ManagerStatusReport {
        var report = ManagerStatusReport()
        report.host = view.host
        report.running = view.guests
        report.hasTestVM = view.hasTestVM
        report.totalMiB = view.totalMiB
        report.freeMiB = view.totalMiB - view.guests.reduce(0) { $0 + $1.memoryMiB }
        func age(_ instant: MonotonicInstant?) -> Int64? {
            instant.map { (now - $0).nanoseconds / 1_000_000 }
        }
        report.daemonAgeMilliseconds = age(view.daemonAnsweredAt)
        report.readAgeMilliseconds = age(view.readAt)
        report.writeAgeMilliseconds = age(view.writtenAt)

        report.warnings = warnings()
        guard let core = view.core else { return report }
        report.record = record?.version ?? .zero
        report.seen = core.orders.seen
        report.epoch = core.orders.epoch
        report.waiting = core.orders.waiting.mapValues(\.reason)
        report.silent = core.silentHosts.sorted().map(name)
        report.role =
            switch core.role {
            case .none: .none
            case .surveying: .surveying
            case .takingOver: .takingOver
            case .acting: liveset.isActingMaster ? .acting : .suspended
            }
        return report
    }

    // MARK: What is wrong

    /// Why the record may be stale or VMs cannot start.
    func warnings() -> [String] {
        var warnings = ManagerPart.allCases.compactMap { view.errors[$0] }
        if !view.hasReadAreas, record != nil {
            warnings.append("this is the copy on this host's disk; the pool's present state is unknown")
        }
        if let warning = recordCapacity?.warning { warnings.append(warning) }
        guard view.liveset != nil else { return warnings }
        switch liveset.poolState {
        case .active: break
        case .enabling: warnings.append("the pool is enabling: no VM is started or restarted yet")
        case .disabled:
            warnings.append(
                "the pool is disabled: no VM is started or restarted; 'holdfast pool ha-enable'"
            )
        }
        if !liveset.isMember, liveset.poolState != .disabled {
            warnings.append(
                "this host is \(liveset.phase.rawValue), not a member of the pool: nothing is started here"
            )
        }
        if liveset.master == nil, liveset.poolState == .active {
            warnings.append("the pool has no master at the moment")
        }
        return warnings
    }

    var recordCapacity: RecordCapacity? { record.flatMap { view.core?.budget.capacity(for: $0) } }

    /// What a request that is still pending waits for.
    package func whatRequestsWaitFor() -> String {
        guard view.core != nil else { return "waits for the record areas to be opened" }
        guard view.liveset != nil else { return "waits for the daemon of this host, which does not answer" }
        if let error = view.errors[.recordWriting] {
            return "waits because it cannot be written: \(error)"
        }
        guard liveset.poolState != .disabled else { return RequestRules.whileDisabled }
        guard let master = liveset.master else { return "waits for the pool to have a master" }
        guard liveset.isMember else { return "waits until this host is a member of the pool" }
        return "waits for the master, \(name(master)), to carry it out"
    }

}
