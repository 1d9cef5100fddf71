import DaemonAPI
import ManagerAPI
import ManagerCore
import PoolModel

/// What has really happened to the VMs, and what was promised about them; times are in seconds of the world.
struct TrueAccount {
    struct Outage {
        let vm: String
        let cause: VMOutage.Cause
        let host: SimulatedHost
        /// The host's incarnation, manager and daemon when the outage began.
        let incarnation: UInt32
        let runs: [UInt32]
        let hadStatefile: Bool
        let began: Double
        var ended = Double.infinity
        /// The pool was whole some time after its end, and its host had not restarted anything.
        var wasReportable = false
    }

    struct Forecast {
        let restarts: [HostLossReport.Restart]

        /// The VMs that were called protected.
        let protected: Set<String>
        let victim: SimulatedHost
        let wasGated: Bool
        let members: [Int: UInt32]
        /// A host still lacked results, so it ranked last then, and may not at the failover.
        let hadPendingChecks: Bool
        /// From the victim's last sign of life until all restarts must have ended.
        let limit: Double
        var dueAt: Double
    }

    /// The machine on which each VM works.
    var places: [String: SimulatedHost] = [:]
    var outages: [Outage] = []
    var forecast: Forecast?
    /// When the scenario last did something.
    var disturbedAt = 0.0
    /// Whether a scenario drives this run; otherwise a forecast could miss other disturbances.
    var isPlayed = false
    /// The hosts whose managers have hung.
    var unwatched = HostSet()
    /// How often the storage has refused each take-over.
    var busyAnswers: [LockReleaseDecider.Target: Int] = [:]
    var judged = (outages: 0, restarts: 0)
}

/// The oracles HISTORY and WHAT-IF.
extension World {
    private var seconds: Double { Double(time) / 1e9 }

    /// How many outages and restarts the two oracles have compared.
    package var judgedCounts: (outages: Int, restarts: Int) { account.judged }

    // MARK: History

    /// Notes the VMs that have just stopped working, for `cause`, or have begun to; nil is a wanted stop.
    func trackOutages(_ cause: VMOutage.Cause?) {
        let machines = hosts + clones
        for (index, name) in vmNames.enumerated() {
            let bit = UInt64(1) << UInt64(index)
            let place = machines.first {
                $0.guests & bit != 0 && $0.gate?.isClosed != true
                    && $0.hypervisor?.hungServers.contains(name) != true
            }
            let former = exchange(&account.places[name], with: place)
            if place != nil, former == nil, let last = account.outages.lastIndex(where: { $0.vm == name }) {
                account.outages[last].ended = min(account.outages[last].ended, seconds)
            }
            guard place == nil, let former, let cause = former.gate?.isClosed == true ? .isolated : cause,
                let vm = newestRecord?.vm(name), vm.desired.isOn,
                vm.startOrders.contains(where: { $0.isRunning && $0.host == former.index.row })
            else { continue }
            account.outages.append(
                TrueAccount.Outage(
                    vm: name,
                    cause: cause,
                    host: former,
                    incarnation: former.number.rawValue,
                    runs: [former.managerRun, former.runNumber],
                    hadStatefile: former.path == .healthy,
                    began: seconds
                )
            )
        }
    }

    /// An outage ends when the operator no longer wants its VM.
    func forgetUnwantedOutages(_ record: PoolRecord) {
        let stops = record.history.entries.suffix(8).filter {
            $0.kind == .stopped && seconds - Double($0.wallSeconds) < 2
        }.map(\.vm)
        account.outages.removeAll {
            $0.ended == .infinity && (record.vm($0.vm)?.desired.isOn != true || stops.contains($0.vm))
        }
    }

    /// In a pool that is whole again, the history has every outage of over 3 s, with its times and its cause.
    package func checkHistory() {
        let due = account.outages.filter {
            $0.ended - $0.began > 3 && $0.ended < .infinity && !truth[$0.vm].isTouched && mustBeKnown($0)
        }
        for _ in 0..<30 where !due.allSatisfy(isRecorded) { run(for: .seconds(1)) }
        account.judged.outages += due.count
        guard let missed = due.first(where: { !isRecorded($0) }) else { return }
        let recorded = (newestRecord?.history.outages ?? []).filter { $0.vm == missed.vm }.map {
            "\($0.cause) \($0.began.earliest)-\($0.began.latest) to \($0.ended?.latest ?? -1)"
        }
        broken(
            "HISTORY",
            "\(missed.vm) was down on \(missed.host.index) (\(missed.cause)) from \(Int(missed.began))"
                + " to \(Int(missed.ended)) s, and the history has \(recorded)"
        )
    }

    /// Notes the stalls that have had the time and a way to reach the record.
    func recordReportableStalls(on host: SimulatedHost) {
        for (index, outage) in account.outages.enumerated()
        where outage.host === host && !outage.wasReportable && (12...20).contains(seconds - outage.ended) {
            account.outages[index].wasReportable =
                outage.runs == [host.managerRun, host.runNumber] && seconds - account.disturbedAt > 10
                && isWhole && account.unwatched.isEmpty && hosts.allSatisfy { $0.path == .healthy }
        }
    }

    /// Whether the history must have this outage.
    ///
    /// Only a VM's host sees a stall, and keeps the stall in memory until the host reaches the statefile.
    private func mustBeKnown(_ outage: TrueAccount.Outage) -> Bool {
        guard outage.cause == .isolated || outage.cause == .diskLost else { return true }
        return (outage.wasReportable || outage.runs == [outage.host.managerRun, outage.host.runNumber])
            && !account.unwatched.contains(outage.host.index)
            && (outage.cause == .isolated || outage.ended - outage.began > 5)
    }

    private func isRecorded(_ outage: TrueAccount.Outage) -> Bool {
        // A host that dies takes what it has not reported with it.
        let hasDied = outage.host.number.rawValue != outage.incarnation
        let isCrashUnknown = outage.cause == .crashed && !outage.hadStatefile && hasDied
        var reached = outage.began
        var causes: [VMOutage.Cause] = []
        for own in (newestRecord?.history.outages ?? []).filter({ $0.vm == outage.vm }).sorted(by: {
            $0.began.earliest < $1.began.earliest
        }) {
            let beginsAtDeath = isCrashUnknown && causes.isEmpty && own.cause == .hostFailed
            guard let end = own.ended.map({ Double($0.latest) }), end > reached,
                Double(own.began.earliest) <= (beginsAtDeath ? outage.ended : reached + 3)
            else { continue }
            // An outage that was open already keeps its cause.
            // This account lacks pauses and the stalls of mirrors, so one can come just before.
            let isStall = own.cause == .paused || own.cause == .diskLost && !mirrors.isEmpty
            let wasOpen = Double(isStall ? own.began.earliest : own.began.latest + 3) < outage.began
            causes.append(wasOpen ? outage.cause : own.cause)
            reached = end
        }
        return reached + 3 >= outage.ended
            && causes.contains {
                $0 == outage.cause || $0 == .hostFailed && hasDied
                    || $0 == .isolated && outage.cause == .diskLost
            }
    }

    // MARK: What if

    /// Carries out an act of a scenario; a forecast is for one death, and nothing else.
    package func disturb(_ act: () -> Void) {
        (account.forecast, account.isPlayed) = (nil, true)
        act()
        account.disturbedAt = seconds
    }

    /// Asks a healthy pool what it promises for the death that follows.
    func forecastDeath(of victim: SimulatedHost) {
        guard account.forecast.take() == nil, hasManagers, account.isPlayed,
            seconds - account.disturbedAt > 5, clones.isEmpty, isWhole, areGuestsPlaced, areChecksCurrent,
            hosts.filter({ $0.phase == .member }).allSatisfy({
                $0.manager?.isStopped == false && $0.hypervisor?.failsNextStart == false
                    && $0.triggers.isEmpty
                    && isCalm(on: $0)
            }),
            let view = victim.manager?.loop.publishedView, view.record?.version == newestRecord?.version,
            view.record?.vms.allSatisfy({ $0.migration.request == nil }) == true,
            var report = ReportBuilder(view).loss(of: [victim.index.row]),
            let status = try? SimulatedDaemonSocket(of: victim, in: self).status()
        else { return }
        report.addWait(status)
        let wait =
            Double(report.certainlyDeadMilliseconds ?? 0) / 1000
            + Double(report.restarts.last?.afterSeconds ?? 0)
        account.forecast = TrueAccount.Forecast(
            restarts: report.restarts,
            protected: judgeStandbys(atDeathOf: victim, report),
            victim: victim,
            wasGated: victim.gate != nil,
            members: view.liveset?.members ?? [:],
            hadPendingChecks: hasPendingChecks(view, report),
            limit: wait + 10,
            dueAt: seconds + wait + 10
        )
    }

    /// Whether a host reports a pending check, or `why` shows one, as it does just after a join.
    private func hasPendingChecks(_ view: ManagerView, _ report: HostLossReport) -> Bool {
        let isReported = view.liveset?.members.keys.contains {
            view.core?.payloads[$0]?.report.hypervisor?.standby.isPending != false
        }
        let builder = ReportBuilder(view)
        return isReported == true
            || report.restarts.flatMap { builder.why($0.vm) { _ in "" }?.standbys ?? [] }.flatMap(\.checks)
                .contains { $0.reason == UnknownCause.pending.reason }
    }

    /// A forecast counts from the last sign of life, and the network can deliver one long after the death.
    func postponeForecast(hearing sender: HostIndex) {
        guard let forecast = account.forecast, forecast.victim.index == sender else { return }
        account.forecast?.dueAt = max(forecast.dueAt, seconds + forecast.limit)
    }

    /// The model's file server is slow and often busy, so a start is due after its last answer.
    func postponeForecastForLocks(by wait: TimeSpan = .zero) {
        guard let forecast = account.forecast else { return }
        let rest = Double(forecast.restarts.last?.afterSeconds ?? 0)
        account.forecast?.dueAt = max(forecast.dueAt, seconds + wait.inSeconds + rest + 10)
    }

    /// A late write is a sign of life too; a torn or repeated one can also hide the victim's gate.
    func reviseForecast(atLateWriteOf host: SimulatedHost) {
        postponeForecast(hearing: host.index)
        guard let forecast = account.forecast, forecast.victim === host else { return }
        let isTorn = forecast.wasGated && disk(of: host).slot(of: host.index).rejection != nil
        if isTorn || settings.storage.repeatsOneIn > 0 { account.forecast = nil }
    }

    /// The forecast, while its victim is the only host that has failed, and no VM has begun to migrate.
    private var standingForecast: TrueAccount.Forecast? {
        guard let forecast = account.forecast else { return nil }
        let isAlone = hosts.allSatisfy {
            guard $0 !== forecast.victim else { return !$0.hasPower }
            guard let number = forecast.members[$0.index.row] else { return $0.phase != .member }
            return $0.phase == .member && $0.path == .healthy && $0.number.rawValue == number
        }
        let isMigrating = newestRecord?.vms.contains { $0.startOrders.count > 1 } == true
        if !isAlone || isMigrating { account.forecast = nil }
        return account.forecast
    }

    func checkForecast(of vm: String, on host: SimulatedHost) {
        guard let target = standingForecast?.restarts.first(where: { $0.vm == vm })?.target else { return }
        account.judged.restarts += 1
        if account.forecast?.protected.contains(vm) == true, host.standby.brokenSince != nil {
            broken("STANDBY", "\(vm) was called protected, and restarts on the broken standby \(host.index)")
        }
        if target != hostNames[host.index.row], account.forecast?.hadPendingChecks != true {
            broken("WHAT-IF", "\(vm) was promised on \(target), and starts on \(hostNames[host.index.row])")
        }
    }

    func checkForecast() {
        guard let forecast = standingForecast else { return }
        let isStarting = hosts.contains { $0.hypervisor?.guests().contains { $0.state == .starting } == true }
        guard let late = forecast.restarts.first(where: { runsNowhere($0.vm) }) else {
            // A start in two steps is compared only when its guest runs.
            if !isStarting { account.forecast = nil }
            return
        }
        let wait = newestRecord?.vm(late.vm)?.wait
        if isStarting, wait?.isQueued == true, let last = forecast.restarts.last {
            // The forecast assumes a fixed time for each start, so a queued VM is due after the real one.
            account.forecast?.dueAt = max(forecast.dueAt, seconds + Double(last.afterSeconds) + 10)
        } else if seconds > forecast.dueAt {
            let reason = wait?.description ?? "no reason is given"
            broken("WHAT-IF", "\(late.vm) was promised on \(late.target) 10 s ago: \(reason)")
        }
    }
}
