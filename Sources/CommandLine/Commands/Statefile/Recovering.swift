import Config
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

/// Performs the steps of `pool recover` and `statefile move` ([RECOVER-1]).
struct Recovering: ~Copyable {
    /// The longest statefile address, so that an answer with it fits one datagram.
    private static let addressLimit = 396

    private let isMove: Bool
    private let pool: PoolConfiguration
    private let own: Int
    private let identity: String
    private let target: StatefileSource
    private let off: [Int]
    private let keys: LiveValue<KeySet>
    private let hostKeys: HostKeys
    private let endpoints: [NetworkEndpoint]
    private var order: RecoveryOrder
    private var answers: [Int: RecoveryAnswer] = [:]
    private var plan: StatefilePlan
    private let clock = BootClock()

    /// Whether `recovery`, from a host's configuration, is this one.
    func isOwn(_ recovery: PoolRecovery) -> Bool { recovery.attempt == order.attempt }

    /// Throws if `recovery`, from a host's configuration, shows that another command has won.
    func checkNotOvertaken(by recovery: PoolRecovery?) throws(CommandFailure) {
        guard let recovery, recovery.count >= order.count, !isOwn(recovery) else { return }
        throw CommandFailure(
            .refused,
            "another command has given the pool a new statefile meanwhile, so this one has no effect."
                + " 'holdfast status' shows which statefile the hosts use"
        )
    }

    /// Checks the names of the hosts that are `off`; nothing is sent.
    init(_ settings: DaemonSettings, to target: StatefileSource, off names: [String], isMove: Bool)
        throws(CommandFailure)
    {
        guard let pool = settings.pool, let own = pool.host(named: settings.host.name)?.row else {
            throw CommandFailure(.refused, "XAPI controls this pool; use 'xe'")
        }
        let rows = Set(names).sorted().map { ($0, pool.host(named: $0)?.row) }
        if let (name, _) = rows.first(where: { $1 == nil || $1 == own }) {
            let others = pool.list(pool.hosts.map { HostIndex($0.row) }.filter { $0.row != own })
            throw CommandFailure(.missing, "--off \(name): the other hosts of the pool are \(others)")
        }
        guard "\(target)".utf8.count <= Self.addressLimit else {
            throw CommandFailure(.usage, "the address is longer than \(Self.addressLimit) bytes")
        }
        let found: (keys: KeySet, host: HostKeys)
        do throws(ConfigError) { found = (try settings.keys(), try settings.hostKeys()) } catch {
            throw CommandFailure(.badData, "\(error)")
        }
        self.isMove = isMove
        self.pool = pool
        self.own = own
        identity = settings.hostIdentity
        self.target = target
        off = rows.compactMap(\.1)
        keys = LiveValue(found.keys)
        hostKeys = found.host
        // This host's daemon is asked like any other.
        endpoints = settings.endpoints(pool.names).map { network in
            var network = network
            network.peers[HostIndex(own)] = network.bind
            return network
        }
        order = RecoveryOrder(
            count: pool.recoveryCount + 1,
            attempt: .random(in: 1 ... .max),
            address: "\(target)"
        )
        var plan = StatefilePlan(
            hostNames: Array(repeating: "", count: pool.hostCapacity),
            timing: pool.settings.choice
        )
        plan.hasConfiguration = true
        self.plan = plan
    }

    /// Repeats the order until every host that is not off has completed `step`; returns those that have not.
    private mutating func ask(_ step: RecoveryOrder.Step, for limit: TimeSpan) throws(CommandFailure) -> [Int]
    {
        var call: RecoveryCall
        do throws(SystemError) {
            call = try RecoveryCall(endpoints, in: pool, from: identity, hostKeys)
        } catch {
            throw CommandFailure(.refused, "the hosts cannot be asked: \(error)")
        }
        order.step = step
        let (begun, attempt) = (clock.now(), order.attempt)
        while true {
            call.ask(.order(order))
            answers = call.answers
            // The survey has its own refusal for a host with a newer configuration.
            for answer in answers.values where step != .survey { try checkNotOvertaken(by: answer.recovery) }
            let missing = pool.hosts.map(\.row).filter { row in
                !off.contains(row)
                    && (answers[row]?.attempt != attempt || answers[row]?.done.map { $0 >= step } != true)
            }
            let waited = clock.now() - begun
            // A host that is said to be off gets time to contradict. A silent host gets no more time.
            let isSurveyed =
                step == .survey && waited >= .seconds(4)
                && missing.allSatisfy { answers[$0].map { $0.configurationEpoch > pool.epoch } ?? true }
            if missing.isEmpty && (step != .survey || off.isEmpty) || isSurveyed || waited >= limit {
                return missing
            }
        }
    }

    /// Throws unless every host can take part or is off; nothing is changed.
    mutating func survey() throws(CommandFailure) {
        for row in try ask(.survey, for: .seconds(40)) where answers[row] != nil {
            let hasAccepted = answers[row]?.attempt == order.attempt
            answers[row]?.obstacle =
                hasAccepted
                ? "it gets no answer from \(target)"
                : "it does not accept this host's order. If another recovery or move is running, wait for its end."
                    + " If that host was off when this one joined the pool, run the command on an older member"
        }
        guard let refusal = RecoveryRule.refusal(answers, off: off, pool, isMove: isMove) else { return }
        throw CommandFailure(.refused, "nothing was changed: \(refusal.text)")
    }

    /// Checks that the target may be overwritten and is large enough; without `confirmation` it asks nothing.
    ///
    /// `percentUsed` says how full the pool record is on the former statefile.
    mutating func inspect(wipes: Bool, recordBytes: Int?, percentUsed: Int, _ confirmation: Confirmation?)
        throws
    {
        var agreed = Confirmation()
        agreed.yes = true
        let former = answers.values.compactMap(\.recordBytes).filter(
            StatefileGeometry.poolCopyLimits.contains
        )
        plan.poolCopyLimit = recordBytes ?? former.max() ?? plan.poolCopyLimit
        var formatting = FormatTarget(path: "\(target)", wipes: wipes, confirmation: confirmation ?? agreed)
        formatting.isForRecovery = true
        var authenticator = HMACAuthenticator(following: keys)
        do {
            try formatting.inspect(target, for: &plan, authenticator: &authenticator)
            let bytes: Int
            if let size = try formatting.sizeOfNewFile(target, plan) {
                bytes = max(size, PoolCreate.newFileBytes)
            } else {
                var device = try target.device(for: StatefileUse(.read, .tool))
                _ = try device.open(until: ToolTimeouts.deadline)
                bytes = device.facts.byteCount
            }
            try checkSize(
                bytes,
                usedBytes: answers[own]?.recordBytes.map { $0 / 100 * min(percentUsed, 100) } ?? 0
            )
        } catch let error as StatefileError {
            throw CommandFailure(error)
        }
    }

    private func checkSize(_ bytes: Int, usedBytes: Int) throws(CommandFailure) {
        guard StatefileGeometry.hostCapacity(deviceBytes: bytes) ?? 0 >= pool.hostCapacity else {
            throw CommandFailure(
                .notWritten,
                "\(target) has \(bytes >> 10) KiB, too little for \(pool.hostCapacity) hosts;"
                    + " nothing was changed. A statefile needs 3 MiB for 4 hosts, 11 MiB for 16 and 50 MiB for 64"
            )
        }
        let geometry = try? StatefileGeometry(
            deviceBytes: bytes,
            hostCount: pool.hostCapacity,
            blockBytes: 4096,
            hasConfiguration: true,
            poolCopyLimit: plan.poolCopyLimit
        )
        guard geometry?.poolCopyBytes ?? 0 < usedBytes else { return }
        throw CommandFailure(
            .notWritten,
            "the pool record would not fit on \(target); nothing was changed. Name a larger place or --record-size"
        )
    }

    /// Has every host abandon the former statefile, then disarm, and then end its engine.
    mutating func release() throws(CommandFailure) {
        for step in [RecoveryOrder.Step.abandon, .disarm, .release] {
            let missing = try ask(step, for: .seconds(40))
            guard missing.isEmpty else {
                let reasons = missing.compactMap { answers[$0]?.obstacle }.map { " (\($0))" }.joined()
                throw CommandFailure(
                    .timedOut,
                    "\(pool.list(missing.map { HostIndex($0) })) has not abandoned the former statefile"
                        + "\(reasons). VMs keep"
                        + " running, but the pool cannot fail over. Run this command again; if a host has died,"
                        + " run 'holdfast pool recover' with --off"
                )
            }
        }
        guard let refusal = RecoveryRule.refusal(answers, off: off, pool, isMove: isMove) else { return }
        throw CommandFailure(.refused, "the pool has no statefile now, and cannot fail over: \(refusal.text)")
    }

    /// Formats the new statefile, and puts the configuration there for which the hosts wait.
    mutating func format(by: String) throws(CommandFailure) {
        let without = off.isEmpty ? "" : ", with \(pool.list(off.map { HostIndex($0) })) confirmed off"
        let deed = isMove ? "move the statefile to" : "recover the pool on"
        let entry = ChangeEntry(
            epoch: 0,
            ticket: String(order.attempt, radix: 16),
            text: String("\(deed) \(target)\(without)".prefix(200)),
            by: by,
            at: WallClock.secondsSince1970
        )
        var (configuration, view) = RecoveryRule.outcome(of: order, answers, off: off, pool, entry: entry)
        var authenticator = HMACAuthenticator(following: keys)
        let failure = "; the pool cannot fail over until this command has succeeded"
        do throws(StatefileError) {
            // Allow overwriting the hosts' own statefile, which they may have written since the inspection.
            let isFormer = answers.values.contains { $0.statefile == "\(target)" }
            plan.firstView = view
            plan.mayDestroyContent = plan.mayDestroyContent || isFormer
            let size = try FormatTarget(path: "\(target)", confirmation: Confirmation()).sizeOfNewFile(
                target,
                plan
            )
            let use = StatefileUse(
                .exclusive,
                .tool,
                createByteCount: size.map { max($0, PoolCreate.newFileBytes) }
            )
            var device = try target.device(for: use)
            let header = try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
            configuration.recovery?.generation = header.generation.uuid
            device.close()
        } catch {
            if case .formattedMeanwhile = error { throw CommandFailure(error) }
            throw CommandFailure(.notWritten, "\(error)\(failure)")
        }
        do throws(ChangeRefusal) {
            let directory = try PoolDirectory(target, .readWrite, keys: keys)
            try directory.publish(configuration, row: own, isDecided: true, signer: hostKeys)
            var note = ChangeNote()
            note.epoch = configuration.epoch
            try directory.write(note, row: own)
        } catch {
            throw CommandFailure(.notWritten, error.text + failure)
        }
    }
}
