import ClusterStack
import Config
import Control
import DaemonAPI
import Dom0
import Health
import LinuxPlatform
import LivesetEngine
import PoolModel

/// Turns the events of `EventRule`, and losses of protection that last, into messages for XAPI.
///
/// The reporter has its own thread, because the local disk can hang with the storage. The command line makes
/// the calls.
struct EventReporter: ~Copyable {
    private let service: StackService
    private var rule: EventRule
    private var sender: ChildProcess?
    /// When the outbox is looked at next; an earlier run may have left messages there.
    private var sendAt = MonotonicInstant.distantPast
    private var hasFailed = false
    private var timer = AlertTimer(reportsErrors: true)
    private var toolstacks: PeerToolstacks
    private var judgeAt = MonotonicInstant.distantPast

    private static let retryInterval = TimeSpan.seconds(10)
    /// How often the conditions are judged; each time costs a whole status.
    private static let judgeInterval = TimeSpan.seconds(5)

    init(service: StackService) {
        self.service = service
        // XAPI's monitor starts with the daemon's first run; a later run continues its wait.
        let stack = service.rule()
        toolstacks = PeerToolstacks(
            waitEnd: min(stack.memory.monitorWaitsUntil, stack.now + ToolstackRule.coordinatorWait)
        )
        rule = EventRule(memory: EventMemory(pairs: (try? Self.file(service.shared.settings).read()) ?? [:]))
    }

    /// Deletes the event memory, so that a disarmed host does not later report its own end or what it missed.
    static func forget(_ settings: DaemonSettings) { try? SmallFile.remove(file(settings).path) }

    private static func file(_ settings: DaemonSettings) -> OwnFile {
        OwnFile(directory: settings.paths.stateDirectory, name: "reported", kind: "holdfast-reported 1")
    }

    mutating func run() {
        while true {
            let waitEnd = toolstacks.waitEnd
            let stack = service.rule { $0.monitorWaitsUntil = waitEnd }
            let isStalled = service.isMonitorStalled(stack)
            if stack.isOnline, let status = stack.status { report(status, isMonitorStalled: isStalled) }
            send(now: stack.now)
            BootClock().sleep(until: stack.now + EventRule.interval)
        }
    }

    private mutating func report(_ status: EngineStatus, isMonitorStalled: Bool) {
        let former = rule.memory
        toolstacks.step(status, uuids: service.xapi.hosts, interval: service.xapi.checkInterval)
        let warnings =
            toolstacks.warnings(uuids: service.xapi.hosts)
            + (isMonitorStalled ? [Condition(.xapiMonitorStalled)] : [])
        for new in service.shared.replacePassing(warnings, of: .peerToolstacks) {
            service.log.write(.toolstack, .error, new.journalText)
        }
        do {
            for (event, instant) in rule.step(status) {
                var message = message(event, status)
                message.wallSeconds = WallClock.secondsSince1970 - Int64((status.takenAt - instant).inSeconds)
                try Outbox.add(message)
                sendAt = .distantPast
            }
            for message in conditionMessages(now: status.takenAt) {
                try Outbox.add(message)
                sendAt = .distantPast
            }
            if rule.memory != former { try Self.file(service.shared.settings).write(rule.memory.pairs) }
        } catch {
            complain(
                "XAPI may miss a message, because \(Dom0.stateDirectory) cannot be written; check that disk"
            )
        }
    }

    /// Each host reports its own conditions, and the holder of the master lock those of its peers too.
    private mutating func conditionMessages(now: MonotonicInstant) -> [XAPIMessage] {
        guard now >= judgeAt else { return [] }
        judgeAt = now + Self.judgeInterval
        let status = StatusReport(service.shared.facts())
        // Storage faults are left to `EventRule`. Every host reports a lost coordinator, which cannot do so
        // itself.
        let conditions = status.conditions(with: []).filter {
            $0.kind.alert?.event ?? .condition == .condition
                && (status.master == status.host || $0.subject == .host(status.host)
                    || $0.code == .coordinatorGone)
        }
        let silent = toolstacks.conditions(uuids: service.xapi.hosts)
        return timer.update(conditions + silent, now: now).begun.map { condition in
            let host = condition.subject.name
            return XAPIMessage(
                condition.severity == .critical ? .condition : .protectionReduced,
                host: host.isEmpty ? nil : host,
                condition.xapiText,
                wallSeconds: WallClock.secondsSince1970
            )
        }
    }

    private mutating func send(now: MonotonicInstant) {
        if sender != nil {
            guard let ending = sender?.ending(deadline: now) else { return }
            sender = nil
            let isFailure = ending != .exited(status: 0)
            if isFailure, !hasFailed {
                complain("XAPI takes no messages now; they are sent later; 'holdfast xapi send' shows why")
            }
            hasFailed = isFailure
        }
        guard now >= sendAt else { return }
        guard !Outbox.files.isEmpty else { return sendAt = .distantFuture }
        sendAt = now + Self.retryInterval
        do throws(SystemError) {
            sender = try ChildProcess.start(OwnProgram.sibling("holdfast"), ["xapi", "send"])
        } catch { complain("XAPI gets no messages: \(error); install the package again") }
    }

    private func message(_ event: StackEvent, _ status: EngineStatus) -> XAPIMessage {
        let uuids = service.xapi.hosts
        func about(_ host: HostIndex?, _ name: XAPIMessage.Name, _ text: String) -> XAPIMessage {
            XAPIMessage(name, host: host.map { uuids[$0.row] }, text, wallSeconds: nil)
        }
        switch event {
        case .fenced(let host, let reason, let words, let hadStorage):
            let name = uuids[host.row]
            let cause = reason == .knownDead ? nil : reason.map(ProtocolWords.message)
            return about(
                host,
                .hostFenced,
                "Host \(name) is fenced, so its VMs can restart. Reason: \(cause ?? "it was reset, or confirmed dead")."
                    + (hadStorage ? "" : " It had lost the statefile.")
                    + (words.isEmpty ? "" : " Its fence reason: \(words).") + " See 'holdfast why \(name)'."
            )
        case .storageLost(nil):
            return about(
                nil,
                .statefileLost,
                "No host reaches the statefile. No VM is restarted meanwhile, and a host's failure can reset all"
                    + " hosts. Repair the heartbeat SR."
            )
        case .storageLost(let host?):
            let limit = status.storageLossLimit
            let outlook =
                limit == .forever
                ? "It stays, as \(Dom0.extrasName) says, and XAPI can still start VMs on it."
                : "It is fenced when that has lasted for \(Int(limit.inSeconds)) s, or sooner if another host dies."
            return about(
                host,
                .statefileLost,
                "Host \(uuids[host.row]) has lost the statefile, but other hosts have it. \(outlook) Repair its"
                    + " path to the heartbeat SR."
            )
        case .lockMoved(let from, let to, let isHandover):
            let cause =
                isHandover
                ? "handed its role over, because its XAPI kept failing. See /var/log/xensource.log there."
                : "has left the liveset."
            return about(
                to,
                .coordinatorChanged,
                "Host \(uuids[to.row]) is the new coordinator. Host \(uuids[from.row]) \(cause)"
            )
        }
    }

    private func complain(_ message: String) { service.log.write(.toolstack, .warning, message) }
}

extension EventMemory {
    /// A value that is missing counts as never seen.
    fileprivate init(pairs: [String: String]) {
        self.init()
        withoutStorage = HostSet(bits: UInt64(pairs["without-storage"] ?? "") ?? 0)
        holderNumber = UInt64(pairs["holder-number"] ?? "") ?? 0
        for host in HostSet(first: HostIndex.limit) {
            if pairs["holder"] == "\(host.row)" { holder = host }
            guard let number = UInt64(pairs["incarnation-\(host.row)"] ?? "") else { continue }
            incarnations[host] = HostIncarnation(
                number: number,
                formerMessage: pairs["words-\(host.row)"] ?? ""
            )
        }
    }

    fileprivate var pairs: [(key: String, value: String)] {
        var pairs = [
            ("without-storage", "\(withoutStorage.bits)"), ("holder", holder.map { "\($0.row)" } ?? ""),
            ("holder-number", "\(holderNumber)"),
        ]
        for (host, incarnation) in incarnations {
            pairs += [
                ("incarnation-\(host.row)", "\(incarnation.number)"),
                ("words-\(host.row)", incarnation.formerMessage),
            ]
        }
        return pairs
    }
}
