import ByteFormat
import Config
import Control
import DaemonAPI
import Health
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

/// Finds the pool's statefile before the engine starts, beginning at the last known location.
///
/// One thread owns the search.
struct StatefileSearch {
    enum Finding {
        /// The pool is here.
        case found(HeaderFound)
        /// This host must not start an engine; the text says why.
        case stopped(String)
        /// This host's copy of the pool configuration was out of date; the daemon must start again.
        case reconfigured
    }

    /// The location that is being tried.
    private(set) var statefile: StatefileSettings
    private let settings: DaemonSettings
    private var paths: PathSettings { settings.paths }
    private let log: DaemonLog
    private let recovery: RecoveryService?
    private var memory: StatefileMemory { recovery?.memory ?? StatefileMemory() }
    /// Why the pool configuration could not be fetched, as it was last logged.
    private var reported: String?
    private let begun = BootClock().now()

    /// Starts at the location of the last recorded move.
    ///
    /// If that record is unreadable, the search starts at the configured location. A former statefile
    /// there is refused ([RECOVER-3]).
    init(_ settings: DaemonSettings, log: DaemonLog, recovery: RecoveryService? = nil) {
        self.settings = settings
        self.log = log
        self.recovery = recovery
        do throws(OwnFileError) {
            statefile = try settings.followingMoves().statefile
        } catch {
            statefile = settings.statefile
            log.write(.statefileMove, .error, "\(error); the statefile is looked for at \(statefile.path)")
        }
    }

    /// Makes one attempt; call it again until the statefile is found.
    mutating func look(_ authenticator: inout HMACAuthenticator) throws(StatefileError) -> Finding {
        waitForNotices()
        if let pool = settings.pool, let order = memory.pending(for: pool) { return awaitRecovery(order) }
        if let pool = settings.pool, let order = memory.unconfirmed(for: pool) {
            let remedy =
                " So this host stays out until it hears a host that it knows. If none will come, stop holdfastd and"
                + " holdfast-manager here, and run 'holdfast pool join --force' at that address. If you are sure"
                + " that no VM runs there, switch that host off, and run 'holdfast host clear-quarantine' here"
            return refuse(Self.unconfirmed(order) + remedy, reason: "recovery")
        }
        var device = try statefile.source.device(for: StatefileUse(.read, .tool))
        _ = try device.open(until: ToolTimeouts.deadline)
        let header = settings.naming(
            try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
        )
        // A member's restarted daemon skips this: it is at most one step behind, and catches up while it
        // runs.
        if settings.pool != nil, !settings.holdsNumber {
            do throws(ChangeRefusal) {
                if try PoolCatchUp.fetch(settings, from: statefile.source) != nil { return .reconfigured }
            } catch {
                // A removed host ends this run. A waiting daemon would hold the port that a new join needs.
                if error == PoolCatchUp.removal, (try? settings.configurations.retire()) != nil {
                    return .reconfigured
                }
                return refuse(error.text, reason: "pool-configuration")
            }
        }
        let found = HeaderFound(
            header: header,
            facts: device.facts,
            statefile: statefile,
            switchesOn: settings.pool?.recovery?.isOpen == true
        )
        // A member would get a lease from a former statefile, while its pool certifies it dead. The
        // remembered view cannot tell, because it is stored some time after the host has armed.
        if let generation = settings.pool?.recovery?.generation, generation != header.generation.uuid {
            return refuseFormer()
        }
        guard settings.pool != nil, !settings.holdsNumber else { return .found(found) }
        let snapshot = try StatefileSnapshot.read(&device, header, authenticator: &authenticator)
        return refusal(of: snapshot.newest, header) ?? .found(found)
    }

    /// Gives a recovered host time to be heard, before this one can form the former pool ([RECOVER-4]).
    private func waitForNotices() {
        guard let pool = settings.pool, let recovery, pool.rowsUsed > 1, !settings.holdsNumber,
            pool.recovery?.isOpen != true
        else { return }
        // A removed host is not asked, so no answer rules its notice out.
        let (clock, isEveryHostAsked) = (BootClock(), pool.hosts.count == pool.rowsUsed)
        while clock.now() < begun + RecoveryService.noticeWait, memory.pending(for: pool) == nil,
            !(isEveryHostAsked && recovery.hasHeardPeer)
        {
            clock.sleep(until: clock.now() + .milliseconds(50))
        }
    }

    /// What is known of a recovery that no host of the pool has confirmed.
    static func unconfirmed(_ order: RecoveryOrder) -> String {
        "a host that this one has removed, or whose key it does not know, says that the pool was recovered at"
            + " \(PlainWords.printable(String(order.address.prefix(400)))). It may run the pool's VMs."
    }

    private mutating func refuse(_ text: String, reason: String) -> Finding {
        if text != reported { log.write(.waitingToJoin, .error, text, ["REASON": reason]) }
        reported = text
        return .stopped(text)
    }

    private mutating func refuseFormer() -> Finding {
        refuse(
            "the statefile \(statefile.path) is older than the pool's last move or recovery, and is not used."
                + " In [statefile] of \(settings.file), set 'path' or 'url' to the one that the other"
                + " hosts use, and restart holdfastd. If none has one, run"
                + " 'holdfast pool recover --statefile ADDRESS'",
            reason: "statefile-restored"
        )
    }

    /// Why this host must not start from a statefile with this newest view.
    private mutating func refusal(of newest: View, _ header: StatefileHeader) -> Finding? {
        if let own = header.host(named: settings.host.name), settings.pool?.vacant.contains(own) == true {
            return .stopped(
                "the pool is being recovered without this host, which joins once the pool is armed"
            )
        }
        guard memory.isAhead(of: newest) else { return nil }
        return refuse(
            "the statefile \(statefile.path) is older than what this host knows (view \(newest.epoch), not"
                + " \(memory.epoch)), so it was restored from a snapshot or a replica. It is not used;"
                + " run 'holdfast pool"
                + " recover --statefile \(statefile.path)'",
            reason: "statefile-restored"
        )
    }

    /// Waits until the new statefile of a recovery has its configuration, which is the point of no return.
    private mutating func awaitRecovery(_ order: RecoveryOrder) -> Finding {
        var next = statefile
        if let address = try? StatefileAddress(order.address) { next.move(to: address) }
        // If the address is not recorded, the next run would look at the former statefile.
        if let found = try? PoolCatchUp.newer(than: settings, at: next.source),
            RecoveryRule.completes(order, found),
            keep(next.source.address), (try? settings.configurations.use(found)) != nil
        {
            return .reconfigured
        }
        guard order.attempt != 0 else {
            let cause =
                order.isOverruled == true
                ? "the pool was recovered twice, each time without the hosts of the other recovery. The later"
                    + " one, at \(order.address), counts, so this host stays out."
                : "the pool was recovered at \(order.address) without this host, which cannot use that"
                    + " statefile yet. Check that this host reaches it. If it does, this host was removed, and"
                    + " stays out."
            return refuse(
                "\(cause) To return, stop the VMs that still run here. Run 'holdfast pool remove"
                    + " \(settings.host.name)' on a host that works. Then stop holdfastd"
                    + " and holdfast-manager here, and join again with 'holdfast pool join --force'",
                reason: "recovery"
            )
        }
        return refuse(
            "this host has abandoned its statefile, and waits for a new one at \(order.address); if 'holdfast pool"
                + " recover' or 'holdfast statefile move' was interrupted, run it again",
            reason: "recovery"
        )
    }

    /// Records the pool's location; the configured location is equivalent to no record.
    private func keep(_ address: StatefileAddress) -> Bool {
        let record = CurrentStatefile(
            configured: statefile.configured,
            address: address,
            sinceUnixSeconds: WallClock.secondsSince1970
        )
        do throws(OwnFileError) {
            try record.write(in: paths.stateDirectory)
            return true
        } catch {
            log.write(
                .statefileMove,
                .error,
                "\(error): until it can be written, a restart of this daemon looks for the pool at"
                    + " \(statefile.configured) first"
            )
            return false
        }
    }
}
