package import LivesetEngine
package import PoolModel

/// Why a host was reset.
package enum ResetCause: UInt8, BitwiseCopyable, Sendable {
    /// The host's watchdog was not fed.
    case watchdog
    /// The host fenced itself by sysrq.
    case sysrq
    /// The test, or a person, rebooted it.
    case person
}

/// One event in the trace, small enough to store thousands.
package enum Happening: BitwiseCopyable, Sendable {
    /// The kernel is up.
    case booted
    /// The host lost power.
    case poweredOff
    /// The host was reset and boots again.
    case reset(ResetCause)
    /// The daemon started; a new run.
    case daemonStarted
    /// The daemon crashed.
    case daemonCrashed
    /// Threads of the daemon are frozen for the given time.
    case frozen(HostThreads, TimeSpan)
    /// The threads run again.
    case thawed
    /// A fault began or ended.
    case fault(FaultWord, HostIndex?)
    /// The run works under this number.
    case started(IncarnationNumber, resumed: Bool)
    /// The phase changed.
    case phaseChanged(from: HostPhase, to: HostPhase)
    /// A view was adopted.
    case viewAdopted(Epoch, PoolState, members: HostSet, removed: HostSet, master: HostIndex?)
    /// A change is proposed.
    case proposing(Epoch, HostIndex?, RemovalReason?)
    /// A ballot was given up.
    case ballotLost(Epoch)
    /// A host was certified dead.
    case certified(DeathCertificate)
    /// A peer is no longer heard.
    case peerUnheard(HostIndex)
    /// A peer is heard again.
    case peerHeard(HostIndex)
    /// A peer's slot has stopped changing.
    case peerSlotStale(HostIndex)
    /// A peer's slot changes again.
    case peerSlotFresh(HostIndex)
    /// No good round for the storage timeout Ts.
    case storageLost
    /// Good rounds again.
    case storageBack
    /// The host lives on vouches.
    case livingOnVouches
    /// The host lives because all have lost their storage.
    case livingOnAllLost
    /// The host lives because it is part of a majority.
    case livingOnMajority
    /// A hold began or ended.
    case holdChanged(Bool)
    /// The published netOK changed.
    case netOKChanged(Bool)
    /// The host starts or stops acting as master.
    case mastership(Bool, Epoch)
    /// The host waits to join.
    case waitingToJoin(JoinObstacle, HostSet)
    /// The host must fence itself.
    case selfFence(SelfFenceReason)
    /// The figures behind a self-fence, as announced.
    case selfFenceFigures(SelfFenceReason, Epoch, heard: HostSet, members: HostSet)
    /// The host's fence loop found no lease.
    case leaseRanOut
    /// The stop of its guests is proved, or not.
    case guestsStopped(proven: Bool)
    /// The first lease of a run.
    case firstLease
    /// The watchdog was opened, or refused.
    case watchdogOpened(Bool)
    /// The watchdog was disarmed.
    case disarmed(DisarmPermit.Ground)
    /// The incarnation file was written.
    case persisted(PersistedIncarnation, succeeded: Bool)
    /// Another incarnation with this number writes the host's row.
    case otherIncarnation(IncarnationNumber)
    /// A clone of the host gets power.
    case cloned(reachesOnlyStorage: Bool)
    /// A clone of the host is switched off.
    case cloneRemoved
    /// The end of the former incarnation does not count towards a quarantine, because the whole pool went
    /// down.
    case formerEndForgiven
    /// The host joins despite its quarantine, because no member is alive.
    case quarantineGaveWay
    /// The host gives its membership up without a reset.
    case withdrawing(SelfFenceReason)
    /// The host waits behind its closed gate.
    case isolated
    /// The host has a lease again.
    case isolationEnded
    /// The statefile is not, or no longer, what the pool wrote.
    case readBackMismatch(StatefileDoubt)
    /// The read-back timeout is too long.
    case watchdogRefused
    /// A guest started here.
    case guestStarted(guest: Int)
    /// A ballot record landed on the disk.
    case ballotLanded(subBlock: Int, Epoch, BallotNumber, BallotNumber, decided: Epoch)
    /// A slot landed on the disk.
    case slotLanded(sequence: UInt64, HostPhase, Epoch)
    /// Chatter: a heartbeat was sent.
    case sent(sequence: UInt64, Epoch)
    /// Chatter: a heartbeat was received.
    case received(HostIndex, sequence: UInt64)
    /// Chatter: a round was handed to the storage worker.
    case roundStarted(id: UInt64, ballot: Bool)
    /// Chatter: a round ended.
    case roundEnded(id: UInt64, good: Bool)
    /// Chatter: the watchdog was fed.
    case fed(leaseLeft: TimeSpan)
}

extension Happening {
    /// Swift's default description, without module names and with a shortened boot id.
    var words: String {
        if case .persisted(let record, let succeeded) = self {
            let boot = String(UInt64(truncatingIfNeeded: record.boot.rawValue) % 10_000)
            return "persisted(\(record.number) \(record.mark), boot \(boot), succeeded: \(succeeded))"
        }
        var text = "\(self)"
        for module in ["PoolModel.", "LivesetEngine.", "Simulator."] {
            text = text.split(separator: module, omittingEmptySubsequences: false).joined()
        }
        return text
    }
}

/// A fault or repair in one part of the world.
package enum FaultWord: UInt8, BitwiseCopyable, Sendable {
    /// A storage path stalls: I/O hangs.
    case storageStalls
    /// A storage path answers with errors.
    case storageErrors
    /// A storage path is back.
    case storageBack
    /// All datagrams of a host are lost, and its carrier is gone.
    case networkCut
    /// Datagrams are lost, the carrier stays.
    case networkSilent
    /// The network of a host is back.
    case networkBack
    /// One direction of one link is cut.
    case linkCut
    /// One direction of one link is back.
    case linkBack
    /// Sysrq does nothing from now on.
    case sysrqBroken
    /// Sysrq works again.
    case sysrqMended
    /// The slot on disk was corrupted.
    case slotSpoilt
    /// Everything was repaired.
    case healed
    /// The next write to the incarnation file fails.
    case persistFails
    /// The watchdog device is refused.
    case watchdogFails
    /// Feeds of the watchdog device start or stop failing.
    case feedsFail
    /// The incarnation file cannot be read.
    case ownFileSpoilt
    /// Datagrams in one direction are queued in the link.
    case linkClogged
    /// The queued datagrams all arrive at once.
    case linkUnclogged
    /// Datagrams of one direction are damaged.
    case datagramsCorrupted
    /// Somebody sent a datagram in the name of that host.
    case datagramForged
    /// Somebody sent datagrams of that host once more.
    case datagramsReplayed
    /// The session with the storage target is lost.
    case sessionLost
    /// The next write tears.
    case writeTears
    /// The next write fails.
    case writeFails
    /// The next read fails.
    case readFails
    /// An old ballot sub-block was corrupted.
    case ballotSpoilt
    /// The incarnation file is gone.
    case ownFileLost
    /// A snapshot of the statefile was restored.
    case statefileRestored
    /// The path leads to a copy of the statefile.
    case statefileDivided
    /// The path leads to the statefile again.
    case statefileUnited
    /// One of the gate's two barriers was removed.
    case barrierLost
}

/// Which threads of a host's daemon are frozen.
package struct HostThreads: OptionSet, BitwiseCopyable, Sendable {
    package let rawValue: UInt8
    package init(rawValue: UInt8) { self.rawValue = rawValue }
    package static let engine = HostThreads(rawValue: 1)
    package static let storage = HostThreads(rawValue: 2)
    package static let fence = HostThreads(rawValue: 4)
    /// The whole host is frozen, but its clock and watchdog keep running.
    package static let all: HostThreads = [.engine, .storage, .fence]
}

/// What happened, when and where.
package struct TraceEntry: BitwiseCopyable, Sendable, CustomStringConvertible {
    /// Since the start of the world.
    package let time: TimeSpan
    package let host: HostIndex
    package let what: Happening

    /// One line: `12.345 s #1 certified(...)`.
    package var description: String { "\(time) \(host) \(what.words)" }
}

/// All significant events in order, plus routine traffic (chatter) if the settings ask for it.
package struct Trace: Sendable {
    /// The entries, oldest first; the oldest half is dropped when there are too many.
    package private(set) var entries: [TraceEntry] = []
    /// The most entries that are kept.
    package static let limit = 200_000
    /// The hash of the entries that were dropped.
    private var dropped: UInt64 = 0xCBF2_9CE4_8422_2325

    /// A hash of all events; two worlds with the same hash behaved identically.
    package var fingerprint: UInt64 { Trace.hash(entries[...], after: dropped) }

    private static func hash(_ entries: ArraySlice<TraceEntry>, after start: UInt64) -> UInt64 {
        var hash = start
        for entry in entries {
            for byte in entry.description.utf8 { hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
        }
        return hash
    }

    mutating func record(_ what: Happening, on host: HostIndex, at time: Int64) {
        if entries.count >= Trace.limit {
            dropped = Trace.hash(entries[..<(Trace.limit / 2)], after: dropped)
            entries.removeFirst(Trace.limit / 2)
        }
        entries.append(TraceEntry(time: TimeSpan(nanoseconds: time), host: host, what: what))
    }

    /// The last `count` entries, one per line.
    package func tail(_ count: Int = 60) -> String {
        entries.suffix(count).map(\.description).joined(separator: "\n")
    }
}
