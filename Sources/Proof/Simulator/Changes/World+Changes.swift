import LivesetEngine
import PoolChange
package import PoolModel

/// A pool whose configuration is on the statefile, and whose hosts run the shipped `ChangeLoop`.
extension World {
    /// Makes the first `founders` rows a created pool, and powers the others off; call it before any run.
    package func createPool(founders: Int, timing: TimingChoice) {
        let members = (0..<max(1, min(founders, hosts.count))).map {
            PoolHost(row: $0, name: hostNames[$0], publicKey: "key\($0)", machine: 0)
        }
        let addresses = Dictionary(uniqueKeysWithValues: members.map { ($0.name, "first\($0.row)") })
        var shared = PoolSettings(networks: [PoolSettings.Network(name: "net1", addresses: addresses)])
        shared.choose(timing)
        shared.majorityLease = settings.majorityLease
        var first = PoolConfiguration(
            id: 1,
            settings: shared,
            hostCapacity: hosts.count,
            founder: members[0],
            key: "\(World.keyAtStart)"
        )
        (first.hosts, first.rowsUsed) = (
            members, settings.hosts.areCountersAged ? hosts.count : members.count
        )
        first.tokens = [JoinToken(publicKey: "token", expiresAt: .max, limit: nil)]
        let pool = CreatedPool(first, seed: settings.seed)
        self.pool = pool
        for host in hosts {
            let found = disk.newest[host.index.row]
            var ballot = found.newest
            if ballot.decided.epoch == .zero {
                ballot.decided = .first(configuration: 1, vacant: first.vacant)
            }
            for row in first.vacant { ballot.decided.entries[row].isVacant = true }
            disk.write(ballot, subBlock: Int(found.newestSubBlock))
            oracle.published = ballot.decided.epoch
            if first.vacant.contains(host.index) {
                losePower(host)
            } else {
                host.changes = SimulatedChangePort(of: host, first, pool, in: self)
            }
        }
    }

    /// The rows that hosts of the pool have.
    package var poolHosts: HostSet { all.subtracting(pool?.newest.vacant ?? HostSet()) }

    /// Whether the machine has a pool configuration; without one it runs no daemon and no manager.
    func isInstalled(_ host: SimulatedHost) -> Bool { pool == nil || host.changes != nil }

    /// The host table as this machine knows it; a vacant row has an empty name.
    func hostNames(on host: SimulatedHost) -> [String] {
        host.changes?.inUse.names.enumerated().map { $1.isEmpty ? "" : hostNames[$0] } ?? hostNames
    }

    /// The change that a host asks for, or has not put in force; nil if there is none.
    package var openChange: String? {
        guard let pool else { return nil }
        if pool.newest.work != nil || pool.newest.recovery?.isOpen == true { return pool.newest.summary }
        if isRecoveryRunning || needsRecovery { return "a recovery" }
        if let join = pool.joining?.join { return join.text }
        let poolHosts = poolHosts
        return hosts.first { host in
            guard let loop = host.changes?.loop, poolHosts.contains(host.index) else { return false }
            return !loop.openTickets.isEmpty || loop.current.id != pool.newest.id
        }.map { "on \(hostNames[$0.index.row])" }
    }

    var isChanging: Bool { openChange != nil }

    /// Whether no change is open, and the watchdog of every host counts with the newest configuration.
    package var areChangesDone: Bool {
        pool == nil
            || !isChanging && poolHosts.allSatisfy { status(of: $0.row)?.peers[$0].hasSettled == true }
    }

    // MARK: Operators

    /// An operator asks these hosts for a change; a new machine asks by itself.
    ///
    /// The call does nothing in a pool with a fixed host table.
    package func change(_ wanted: PoolRequest, on askers: HostSet) {
        guard let pool else { return }
        let present = pool.newest
        switch wanted {
        case .add:
            let row = present.rowsUsed < present.hostCapacity ? present.rowsUsed : present.vacant.first?.row
            if let row { beginJoin(named: hostNames[row], replaces: false, pool) }
        case .replace(let host):
            if let name = present.host(inRow: host.row)?.name { beginJoin(named: name, replaces: true, pool) }
        case .remove, .moveAddress, .profile, .majorityLease, .rotateKey, .rotateHostKey:
            for host in askers.intersection(all) { submit(wanted, on: hosts[host.row], pool) }
        }
    }

    private func submit(_ wanted: PoolRequest, on host: SimulatedHost, _ pool: CreatedPool) {
        guard let known = host.changes?.inUse, let loop = host.changes?.loop else { return }
        var settings = known.settings
        var kind: PoolChangeKind?
        switch wanted {
        case .add, .replace: preconditionFailure("a new machine asks by itself")
        case .remove(let other): kind = .remove(host: known.host(inRow: other.row)?.name ?? "nobody")
        case .rotateKey: kind = .rotateKey
        case .rotateHostKey:
            guard let own = known.host(inRow: host.index.row), let key = host.changes?.addHostKey() else {
                return
            }
            kind = .rotateHostKey(host: own.name, publicKey: key)
        case .moveAddress(let other):
            settings.networks[0].addresses[known.host(inRow: other.row)?.name ?? "nobody"] =
                "\(pool.random.next())"
        case .profile(let choice): settings.choose(choice)
        case .majorityLease(let span): settings.majorityLease = span
        }
        let request = ChangeRequest(
            kind ?? .settings(settings),
            ticket: "\(pool.random.next())",
            by: "operator",
            text: "\(wanted)"
        )
        loop.submit(request, basis: kind == nil ? known.id : nil, now: host.now)
        wakeChanges(host)
    }

    private func beginJoin(named name: String, replaces: Bool, _ pool: CreatedPool) {
        guard pool.joining == nil else { return }
        let key = "\(pool.random.next())"
        let token = pool.newest.openTokens(at: 0).first ?? makeToken(key, pool)
        let host = PoolHost(row: 0, name: name, publicKey: key, machine: 0)
        var join = JoinRequest(
            host: host,
            boot: key,
            addresses: ["net1": key],
            token: token.publicKey,
            replaces: replaces
        )
        join.featureLevel = hostNames.firstIndex(of: name).map { hosts[$0].settings.featureLevel }
        pool.joining = ChangeNote()
        pool.joining?.join = ChangeRequest(.join(join), ticket: key, by: "operator", text: "join of \(name)")
        pursueJoin()
    }

    /// A rotation has revoked all tokens, so the operator asks a host of the pool for a new one.
    private func makeToken(_ key: String, _ pool: CreatedPool) -> JoinToken {
        let token = JoinToken(publicKey: key, expiresAt: .max, limit: nil)
        guard let host = hosts.first(where: { $0.phase == .member }) ?? hosts.first(where: \.daemonRuns)
        else {
            return token
        }
        let request = ChangeRequest(.addToken(token), ticket: "token \(key)", by: "operator", text: "a token")
        host.changes?.loop?.submit(request, basis: nil, now: host.now)
        wakeChanges(host)
        return token
    }

    /// A model of `holdfast pool join`, which repeats its request until it has an answer or gives up.
    func pursueJoin() {
        guard let pool, var note = pool.joining, let request = note.join,
            case .join(let join) = request.request
        else { return }
        pool.joining = nil
        if completeJoin(of: join.host.identity, pool) { return }
        guard !disk.changes.notes.values.contains(where: { $0.note.refusals[request.ticket] != nil }) else {
            return
        }
        if !pool.newest.hosts.contains(where: { $0.identity == join.host.identity }) {
            let hasTime =
                TimeSpan.milliseconds(200 * note.beat) < ChangeLoop.queueLimit + ChangeLoop.answerLimit
            guard hasTime, let free = pool.newest.joinRows(for: request).first else {
                return _ = pool.unansweredJoins.insert(join.host.identity)
            }
            note.beat += 1
            if pool.newest.tokens.contains(where: { $0.publicKey == join.token }) {
                disk.changes.notes[free] = (note, pool.newest.keys.current)
                knock(at: all)
            }
        }
        pool.joining = note
        queue.schedule(.joinTurn, at: time + TimeSpan.milliseconds(200).nanoseconds)
    }

    /// Runs each `pool join` that got no answer again, as its message asks, if the pool has added its host.
    package func repeatUnansweredJoins() {
        guard let pool else { return }
        for identity in pool.unansweredJoins.sorted() where completeJoin(of: identity, pool) {
            pool.unansweredJoins.remove(identity)
        }
    }

    /// Installs the machine if a configuration on the statefile has it, and returns whether one does.
    private func completeJoin(of identity: String, _ pool: CreatedPool) -> Bool {
        for added in disk.changes.decided.values.sorted(by: { $0.epoch > $1.epoch }) {
            guard let host = added.hosts.first(where: { $0.identity == identity }) else { continue }
            install(added, on: hosts[host.row], pool)
            return true
        }
        return false
    }

    /// Puts a new machine in the place of whatever had this row.
    private func install(_ configuration: PoolConfiguration, on host: SimulatedHost, _ pool: CreatedPool) {
        losePower(host)
        (host.localCopy.inherited, host.libvirt) = (nil, LibvirtFiles())
        (host.file, host.isFileSpoilt, host.selfFencesInRow) = (nil, false, 0)
        host.changes = SimulatedChangePort(of: host, configuration, pool, in: self)
        givePower(host)
    }

    /// The host has learnt that it is no longer in the pool.
    func retire(_ host: SimulatedHost) {
        daemonEnds(host)
        endManager(host)
        host.changes = nil
    }

    // MARK: Turns

    func knock(at rows: HostSet) {
        for host in hosts where rows.contains(host.index) {
            host.changes?.hasKnock = true
            wakeChanges(host)
        }
    }

    func wakeChanges(_ host: SimulatedHost) {
        guard let pool, host.changes?.loop != nil else { return }
        scheduleChanges(host, at: time + pool.random.span(.milliseconds(1), .milliseconds(100)).nanoseconds)
    }

    private func scheduleChanges(_ host: SimulatedHost, at instant: Int64) {
        guard let port = host.changes, instant < port.dueAt else { return }
        port.dueAt = instant
        queue.schedule(.changeTurn, at: instant, host: host.place)
    }

    func changeTurn(_ host: SimulatedHost) {
        guard let pool, let port = host.changes, port.dueAt == time, let run = host.run else { return }
        port.dueAt = .max
        guard !host.isFrozen(.engine), !run.isStoppedAtOrder else {
            return scheduleChanges(host, at: max(time + 1_000_000, run.engine.frozenUntil + 1))
        }
        if host.view.state == .active, host.phase == .member { pool.hasBeenActive = true }
        let isOff = host.waitsFor?.0 == .poolDisabled
        if !pool.hasBeenActive && isOff
            || port.inUse.recovery?.isOpen == true && (isOff || host.phase == .disabled)
        {
            _ = request(.enable, of: host)
        }
        checkTimes(pool)
        // The real daemon also wakes the loop for a view that it knows and has not adopted.
        let next = min(port.turn(), host.now + .seconds(5))
        if host.run === run { scheduleChanges(host, at: max(time + 1, host.clock.worldTime(of: next))) }
    }
}
