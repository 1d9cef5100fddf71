import ManagerAPI
import PoolModel

/// Turns what the driver has checked into this host's `StandbyReport` (decision 0330).
///
/// A result counts only while it is younger than `CheckTimes.validity`, so a driver that hangs or says
/// nothing passes no check. While a check is being repeated, its former result stands for a limited time.
/// This part also hands the other hosts' storage counters to the driver.
final class StandbyReporter: LoopPart {
    private typealias Dated = DriverChecks.Dated

    let shared: LoopState
    /// The previous run's report in this boot, which stands in for this run's first results.
    private var inherited: StandbyReport?
    private var isNewBoot = true
    private var begunAt: MonotonicInstant?
    /// By UUID: the last results of the driver that were not pending.
    private var known: [String: DriverChecks.VM] = [:]
    /// By UUID or by segment: since when the driver has had no current result.
    private var pendingSince: [String: MonotonicInstant] = [:]
    private var progress = CheckProgress()
    private var stampedAt = MonotonicInstant.distantPast
    private var nextAt = MonotonicInstant.distantPast
    private var trackedCounters: [String: Int64]?

    /// The most VMs that a report lists as pending; with more, `coversThrough` stays behind instead.
    private static let pendingLimit = 32

    init(_ shared: LoopState) { self.shared = shared }

    /// Continues from the previous run's last report.
    func recall(_ former: ManagerReport) {
        if !settings.mutation.counterForgotten { progress.counters = former.progress?.counters ?? [:] }
        guard former.boot == settings.boot else { return }
        isNewBoot = false
        // A manager that restarts again and again renews no time, so it cannot keep old results alive.
        guard let oldest = former.progress?.checkedAt.values.min(),
            Double(host.wallSeconds - oldest) < 2 * CheckTimes.validity.inSeconds
        else { return }
        inherited = former.hypervisor?.standby
        hypervisor.standby = inherited ?? StandbyReport()
        progress.checkedAt = former.progress?.checkedAt ?? [:]
    }

    /// Brings the report up to date, and tells the driver the counters that it must find.
    ///
    /// `isResting` is as in `HomeController`.
    func report(isResting: Bool, _ now: MonotonicInstant) {
        defer { core?.progress = progress }
        guard !view.isIdle && !isResting || now >= nextAt || hypervisor.standby.isPending,
            let record = view.claimed ?? newestKnownRecord
        else { return }
        nextAt = now + .seconds(2)
        begunAt = begunAt ?? now
        let isStarting = now - (begunAt ?? now) < CheckTimes.startLimit
        if !isStarting { inherited = nil }
        let checks = driver.checks
        var report = StandbyReport()
        var ages = Ages(now: now, ignoresAge: settings.mutation.overdueCheckCounts)
        var waiting: [String: MonotonicInstant] = [:]
        var pending: [String: StandbyReport.Results] = [:]
        for vm in record.vms {
            let results = results(of: vm, checks.vms[vm.uuid], &ages, &waiting)
            if results.isPending {
                pending[vm.uuid] = results
            } else if !results.hasPassed {
                report.exceptions[vm.uuid] = results
            }
        }
        if pending.count <= StandbyReporter.pendingLimit {
            report.coversThrough = record.vms.lazy.map(\.desired.since).max() ?? .zero
            report.exceptions.merge(pending) { $1 }
        } else if let former = hypervisor.standby.coversThrough,
            case let covered = pending.filter({
                record.vm(uuid: $0.key).map { $0.desired.since <= former } == true
            }),
            covered.count <= StandbyReporter.pendingLimit
        {
            report.coversThrough = former
            report.exceptions.merge(covered) { $1 }
        }
        if !record.vms.isEmpty { addHostChecks(checks, to: &report, &ages, &waiting) }
        report.isPending = report.isPending && !record.vms.isEmpty || !pending.isEmpty
        report.hasJustBooted = isNewBoot && isStarting
        pendingSince = waiting
        if known.count > record.vms.count { known = known.filter { record.vm(uuid: $0.key) != nil } }
        // A new result is written anyway, so its time goes along.
        if exchange(&hypervisor.standby, with: report) != report { stampedAt = .distantPast }
        advance(counters: checks.counters, ages, record)
    }

    private func results(
        of vm: VMEntry,
        _ found: DriverChecks.VM?,
        _ ages: inout Ages,
        _ waiting: inout [String: MonotonicInstant]
    ) -> StandbyReport.Results {
        var results = StandbyReport.Results(vm.definitionHash, all: .unknown(.pending))
        func fill(from checks: DriverChecks.VM) {
            results.disks = results.disks.or(ages.result(checks.disks, .disks))
            results.network = results.network.or(ages.result(checks.network, .network))
            results.start = results.start.or(ages.result(checks.start, .start))
        }
        if let found, found.definitionHash == vm.definitionHash {
            fill(from: found)
            guard results.isPending else {
                known[vm.uuid] = found
                return results
            }
        }
        let since = pendingSince[vm.uuid] ?? ages.now
        waiting[vm.uuid] = since
        let former = known[vm.uuid]
        if ages.now - since >= (former == nil ? CheckTimes.startLimit : CheckTimes.recheckLimit) {
            results.fill(from: StandbyReport.Results(vm.definitionHash, all: .unknown(.overdue)))
        } else if let former {
            // An edit may have repaired the VM, so only a result without a failure outlasts it.
            let hasFailed = [former.disks, former.network, former.start].contains {
                $0.result.obstacle != nil
            }
            if former.definitionHash == vm.definitionHash || !hasFailed { fill(from: former) }
        } else if let inherited {
            results.fill(from: inherited.results(of: vm))
            ages.hasInherited = true
        }
        return results
    }

    /// Adds the test domain and the network segments, and says whether one of them is pending.
    private func addHostChecks(
        _ checks: DriverChecks,
        to report: inout StandbyReport,
        _ ages: inout Ages,
        _ waiting: inout [String: MonotonicInstant]
    ) {
        func isOverdue(_ key: String) -> Bool {
            let since = pendingSince[key] ?? ages.now
            waiting[key] = since
            return ages.now - since >= CheckTimes.startLimit
        }
        report.testDomain = checks.testDomain.map { ages.result($0, .start) } ?? .unknown(.pending)
        if report.testDomain == .unknown(.pending) {
            report.testDomain =
                isOverdue("/") ? .unknown(.overdue) : inherited?.testDomain ?? report.testDomain
            ages.hasInherited = ages.hasInherited || inherited != nil
        }
        report.isPending = report.testDomain == .unknown(.pending)
        let round = checks.probedAt.map { ages.result(Dated(.passed, at: $0), .network) }
        for name in digest.needs.segments {
            var reach = round == .unknown(.overdue) ? .overdue : checks.segments[name]
            if reach?.isSettled != true {
                let isLate = isOverdue("/" + name)
                reach = isLate && reach == nil ? .overdue : inherited?.segments[name] ?? reach
                // A segment on which every member answers needs no more time.
                let members = view.liveset?.members.keys.filter { $0 != view.liveset?.own } ?? []
                if !isLate, reach?.isSettled != true, !members.allSatisfy({ reach?.reaches($0) == true }) {
                    report.isPending = true
                }
            }
            report.segments[name] = reach
        }
    }

    private func advance(counters: [String: Int64], _ ages: Ages, _ record: PoolRecord) {
        let hasRisen = counters.contains { progress.counters[$0.key] != $0.value }
        if hasRisen || ages.now - stampedAt > CheckTimes.counterInterval + .seconds(5)
            || ages.oldest.count > progress.checkedAt.count
        {
            // Keep the values of this host's earlier runs for as long as a VM needs them.
            let needed = Set(
                record.vms.flatMap { $0.storage.homes?.files.values.compactMap(\.counter) ?? [] }
            )
            // Also keep those of absent hosts, whose reports go when they are removed.
            for (row, payload) in core?.payloads ?? [:] where view.liveset?.members[row] == nil {
                progress.counters.merge(payload.report.progress?.counters ?? [:], uniquingKeysWith: max)
            }
            progress.counters = progress.counters.filter { needed.contains($0.key) }.merging(counters) { $1 }
            stampedAt = ages.now
            for (kind, at) in ages.oldest where !ages.hasInherited {
                progress.checkedAt[kind.rawValue] = host.wallSeconds - Int64((ages.now - at).inSeconds)
            }
        }
        var all = progress.counters
        for payload in (core?.payloads ?? [:]).values {
            all.merge(payload.report.progress?.counters ?? [:], uniquingKeysWith: max)
        }
        if exchange(&trackedCounters, with: all) != all { driver.track(counters: all) }
    }

    /// Lets results expire, and finds the oldest that still counts.
    private struct Ages {
        let now: MonotonicInstant
        let ignoresAge: Bool
        var oldest: [CheckKind: MonotonicInstant] = [:]
        var hasInherited = false

        mutating func result(_ dated: Dated, _ kind: CheckKind) -> CheckResult {
            guard dated.result != .unknown(.pending) else { return dated.result }
            guard now - dated.at <= CheckTimes.validity || ignoresAge else { return .unknown(.overdue) }
            if dated.at < oldest[kind] ?? .distantFuture { oldest[kind] = dated.at }
            return dated.result
        }
    }
}

extension CheckResult {
    /// This result, or `other` if this one is pending.
    fileprivate func or(_ other: @autoclosure () -> CheckResult) -> CheckResult {
        self == .unknown(.pending) ? other() : self
    }
}

extension StandbyReport.Results {
    fileprivate mutating func fill(from other: Self) {
        (disks, network, start) = (disks.or(other.disks), network.or(other.network), start.or(other.start))
    }
}
