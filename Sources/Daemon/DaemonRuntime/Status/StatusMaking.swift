import Config
import Control
import DaemonAPI
import DaemonRules
import Health
import HeartbeatWire
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolChange
import PoolModel
import StatefileLayout

extension StatusReport {
    /// The whole report of one moment.
    init(_ facts: DaemonFacts) {
        self.init()
        version = facts.version
        host = facts.settings.host.name
        index = facts.engine?.own.row ?? 0
        generation = facts.generation
        takenAtNanoseconds = facts.now.nanoseconds
        daemonAgeMilliseconds = (facts.now - facts.startedAt).inMilliseconds
        statefile = StatefileReport(facts)
        networks = NetworkReport.all(facts)
        fencing = FencingReport(facts)
        let times = facts.engine?.timing ?? facts.settings.timing.derived
        outageLimits = facts.settings.outageLimits(hostCount: facts.hosts.count { !$0.isEmpty })
        timing = TimingReport(times, choice: facts.settings.timing.words, largestD: facts.header?.largestD)
        timing.majorityLeaseMilliseconds = facts.header.map {
            min(facts.settings.timing.majorityLease, $0.majorityLease).inMilliseconds
        }
        hasGuests = facts.hasGuests
        rejections = RejectionReport.all(facts)
        warnings = facts.warnings
        defer { warnings = warnings.map { $0.subject == .pool ? $0.on(host) : $0 } }
        if facts.settings.xapi != nil { isUnderXAPI = true }
        if facts.settings.pool?.recovery?.isOpen == true { isRecovering = true }
        awaitedStatefile = facts.awaitedStatefile
        guard let engine = facts.engine else {
            phase = .joining
            workingHosts = facts.workingHosts
            joinObstacle = JoinObstacleReport(
                obstacle: .noStatefile,
                hosts: [],
                message: JoinMessage.of(.noStatefile, names: "none", isUnderXAPI: isUnderXAPI == true)
            )
            return
        }
        fill(engine, facts)
    }

    private mutating func fill(_ engine: EngineStatus, _ facts: DaemonFacts) {
        fill(engine, hosts: facts.hosts, now: facts.now)
        gate?.obstacle = facts.gateObstacle
        if facts.device.map(facts.settings.statefile.pathMayRepeatWrites) == true {
            addRemovalWaits(engine.timing)
        }
        if !engine.elsewhere.isEmpty {
            let names = facts.names(engine.elsewhere).joined(separator: ", ")
            warnings.append(Condition(.statefileDivided, ["hosts": names]))
        }
        if let warning = SafetyWarnings.storageStall(facts) { warnings.append(warning) }
        if let warning = SafetyWarnings.unprivilegedPort(facts.settings) { warnings.append(warning) }
        warnings += SafetyWarnings.packetLoss(facts)
        guard let obstacle = engine.joinObstacle else { return }
        let about = facts.names(engine.joinObstacleHosts)
        let names = about.isEmpty ? "none" : about.joined(separator: ", ")
        joinObstacle = JoinObstacleReport(
            obstacle: JoinObstacleWord(obstacle),
            hosts: about,
            message: engine.otherIncarnation.map { JoinMessage.otherIncarnation($0) }
                ?? JoinMessage.of(obstacle, names: names, isUnderXAPI: isUnderXAPI == true)
        )
    }
}

extension NetworkReport {
    fileprivate static func all(_ facts: DaemonFacts) -> [NetworkReport] {
        facts.settings.heartbeat.networks.enumerated().map { index, network in
            var report = NetworkReport()
            report.name = network.name
            report.bind = network.bind.description
            report.pingTarget = network.pingTarget?.description
            report.peers = network.peers.mapValues(\.description)
            guard index < facts.networks.count else { return report }
            let found = facts.networks[index]
            report.isOpen = found.openError == 0
            report.interfaces = found.carriers
            report.pingTargetAnswers = network.pingTarget == nil ? nil : found.pingTargetAnswers ?? false
            report.heartbeatAgesMilliseconds = ages(index, facts)
            report.error = error(network, found, report.heartbeatAgesMilliseconds, facts)
            report.notSent = found.notSent == NotSentReport() ? nil : found.notSent
            return report
        }
    }

    private static func ages(_ network: Int, _ facts: DaemonFacts) -> [String: Int] {
        var ages: [String: Int] = [:]
        guard let loop = facts.loop, let engine = facts.engine, network < 4 else { return ages }
        for row in 0..<facts.hosts.count where row != engine.own.row && !facts.hosts[row].isEmpty {
            ages[facts.hosts[row]] = facts.age(loop.lastHeard[HostIndex(row)][network])
        }
        return ages
    }

    /// The socket's error, or else the peers that are heard only over other networks.
    private static func error(
        _ network: HeartbeatNetwork,
        _ found: NetworkFacts,
        _ ages: [String: Int],
        _ facts: DaemonFacts
    ) -> String? {
        if found.openError != 0 {
            return SystemError(call: "bind", subject: network.bind.description, code: found.openError)
                .description
        }
        if found.lastSendError != 0 {
            return SystemError(call: "sendto", subject: network.name, code: found.lastSendError).description
        }
        guard let engine = facts.engine else { return nil }
        let limit = engine.timing.networkTimeout.inMilliseconds
        var silent: [String] = []
        for row in 0..<facts.hosts.count where row != engine.own.row && engine.peers[HostIndex(row)].isHeard {
            let name = facts.hosts[row]
            if network.peers[name] != nil, (ages[name] ?? .max) > limit { silent.append(name) }
        }
        guard !silent.isEmpty else { return nil }
        return "not heard over this network, only over another: \(silent.joined(separator: ", "))"
    }
}

extension FencingReport {
    fileprivate init(_ facts: DaemonFacts) {
        self.init()
        path = facts.settings.fencing.watchdog
        identity = facts.watchdog.facts?.identity
        isSoftdog = facts.watchdog.facts?.isSoftdog ?? false
        wasInherited = facts.watchdog.wasInherited
        error = facts.watchdog.error
        switch facts.watchdog.phase {
        case .disarmed: isArmed = false
        case .waiting, .feeding, .isolated, .fencing, .fired, .unstoppable: isArmed = true
        }
        if facts.watchdog.phase == .unstoppable { isUnstoppable = true }
        if isArmed {
            timeoutMilliseconds =
                (facts.engine?.watchdog ?? facts.settings.timing.derived.watchdog).inMilliseconds
        }
    }
}

extension RejectionReport {
    /// Every cause that was counted.
    static func all(_ facts: DaemonFacts) -> [RejectionReport] {
        var list: [RejectionReport] = []
        func add(_ place: String, _ cause: String, _ count: UInt64) {
            if count > 0 { list.append(RejectionReport(place: place, cause: kebab(cause), count: count)) }
        }
        if let counters = facts.loop?.heartbeats {
            for cause in RejectionCause.allCases { add("heartbeat", "\(cause)", counters[cause]) }
        }
        if let storage = facts.storage {
            // A sub-block that was not used since *format* holds zeros: nothing was rejected.
            for cause in RecordRejection.allCases where cause != .blank {
                add("statefile", "\(cause)", storage.slots[cause] + storage.ballots[cause])
            }
        }
        return list
    }

    /// `wrongCode` as `wrong-code`.
    static func kebab(_ name: String) -> String {
        name.reduce(into: "") { text, letter in
            if letter.isUppercase { text += "-" + letter.lowercased() } else { text.append(letter) }
        }
    }
}

extension LivesetReport {
    /// The report for the manager; nil while there is no engine.
    init?(_ facts: DaemonFacts, isFencing: Bool) {
        guard let engine = facts.engine else { return nil }
        // Report nothing until every host that was ever a member is known, because a master must read all
        // their record areas ([REC-1]).
        guard
            engine.view.entries.hosts(where: { $0.number != .none }).isSubset(
                of: HostSet(first: facts.hosts.count)
            )
        else { return nil }
        self.init(engine, hosts: facts.hosts, isFencing: isFencing, gateClosure: facts.gateClosure)
        statefilePath = facts.settings.statefile.path
        generation = facts.generation
        if facts.restartObstacle != nil { isPortalDown = true }
        losses = facts.loop.flatMap { LossReport.all($0.figures, engine, since: facts.startedAt) }
        recoveries = facts.settings.pool?.recovery?.count
        recoveryMayLackChanges = facts.settings.pool?.recovery?.mayLackChanges
    }
}
