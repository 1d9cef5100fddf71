// Waits and intervals that follow from the times of docs/internals/timing.md.
extension Timing {
    /// How often the engine checks its timers.
    public var tickInterval: TimeSpan { heartbeatInterval / 8 }
    /// How long feeds of the watchdog may fail before the host fences itself.
    public var feedRetryLimit: TimeSpan { watchdog / 2 }
    /// How long a host with storage waits for its tombstone to be written.
    public var tombstoneWait: TimeSpan { watchdog / 2 }
    /// How long a host needs good rounds before it is preferred as master ([VIEW-6]).
    public var masterSettleTime: TimeSpan { storageTimeout * 2 }
    /// The age limit of the good round with which a host adopts its first view ([JOIN-1]).
    public var admissionRoundAge: TimeSpan { grace / 2 }
    /// The longest pause between rounds while the storage is lost.
    public var storageRetryInterval: TimeSpan { grace / 6 }
    /// How often all ballot blocks are read while no ballot is in progress ([VIEW-1]).
    public var ballotReadInterval: TimeSpan { storageTimeout / 2 }
    /// With less than this left of its lease, a host without storage sends a heartbeat at every tick
    /// ([LEASE-M]).
    public var shortLease: TimeSpan { grace / 4 }
    /// The silence after which a gated host is removed: the longest that does not delay its certificate
    /// ([GATE-5]).
    public var gatedRemovalWait: TimeSpan { max(grace, gatedDead - roundInterval) }
    /// How long a host has, after its lease ends, to prove that no packet can leave it ([GATE-2]).
    public var sealWait: TimeSpan { watchdog / 2 }
    /// How long the fence loop feeds without a lease on one permit of the engine ([GATE-2]).
    public var isolationPermit: TimeSpan { grace / 2 }
    /// The longest time for which joins wait until XAPI has seen a death: three default polls ([XAPI-5]).
    public static var deathShowingLimit: TimeSpan { .seconds(60) }
    /// How long the network must work before netOK turns true.
    public var netOKDelay: TimeSpan { networkTimeout * 2 + heartbeatInterval * 2 }
    /// The unit of the random pause after a lost ballot ([VIEW-1]).
    public var ballotBackoffStep: TimeSpan { roundInterval / 4 }
    /// How long a host waits for the other members after a full outage ([JOIN-4]).
    public var formingWait: TimeSpan { networkTimeout * 3 }
    /// How long after its last good statefile round a host asks peers to renew its lease ([LEASE-M]).
    public var freshRoundAge: TimeSpan { roundInterval * 2 }
    /// The longest wait for a partition to settle ([FAULT-2]).
    public var partitionWaitLimit: TimeSpan { networkTimeout * 3 }
    /// The longest stall of the storage that a host survives without help from its peers: G - 2r.
    public var stallWithoutMajority: TimeSpan { grace - roundInterval * 2 }
    /// The longest loss of both its paths that a host survives.
    public func freeCut(isGated: Bool) -> TimeSpan {
        (isGated ? gatedRemovalWait : grace) - roundInterval * 2
    }
    /// The silence after which a host that gave notice is unheard ([FAULT-10]).
    ///
    /// One lost heartbeat is not enough.
    public var noticeTimeout: TimeSpan { heartbeatInterval * 5 / 2 }
    /// The age at which the status reports an I/O as hanging.
    public var hangingIOAge: TimeSpan { ioDeadline * 2 }
    /// How long after the start a silent ping target causes a warning.
    public var firstPingWait: TimeSpan { networkTimeout * 2 }
    /// How long the configuration check listens for heartbeats.
    public var hearingWait: TimeSpan { heartbeatInterval * 3 }
    /// How often a ping target is pinged.
    public var pingInterval: TimeSpan { networkTimeout / 4 }
    /// How long the answer of a ping target counts.
    public var pingTimeout: TimeSpan { networkTimeout * 3 / 4 }
    /// How often a manager reads the record areas.
    public var recordReadInterval: TimeSpan { max(roundInterval / 2, .milliseconds(100)) }
    /// How much later each further member proposes a view.
    public var proposerStagger: TimeSpan { roundInterval * 2 }
}
