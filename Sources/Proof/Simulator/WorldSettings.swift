import NodeRuntime
package import PoolModel

/// The latency and fault rates of the shared disk.
package struct StorageManners: Sendable {
    /// How long an I/O takes while all is well.
    package var latency = TimeSpan.seconds(0.0003)...TimeSpan.seconds(0.004)
    /// A worker gives an I/O up at its deadline (iSCSI); otherwise it waits for the call (a block device).
    package var givesUp = true
    /// How many requests a new session takes, after one was given up: 12 over NFS, 10 over iSCSI.
    package var sessionRequests = 12
    /// The longest delay of a write whose writer abandoned it or died.
    package var latestLanding = TimeSpan.seconds(2)
    /// One in this many such writes lands; 0 means never, 1 always.
    package var lateWriteLandsOneIn = 2
    /// One in this many writes tears when its host loses power; 0 means never.
    package var tearsOneIn = 4
    /// One in this many I/Os fails; 0 means never.
    package var failsOneIn = 0
    /// One in this many slot writes is executed twice (multipath retry); 0 means never.
    package var repeatsOneIn = 0
    /// How late the second execution may be.
    package var latestRepeat = TimeSpan.seconds(3)
    /// The unit of every write: 512 or 4096 bytes.
    package var blockBytes = 512
    /// Over how many portals a host reaches the storage: 1 to 4.
    package var portals = 1
    /// The storage is RADOS: a run blocklists its predecessors instead of waiting for their writes.
    package var blocklists = false
    /// The kernel reaches the storage, as with a LUN or a mount, so a closed gate cuts it.
    package var isBehindKernel = false
    /// How long the monitors may take to blocklist a client.
    package var latestBlocklisting = TimeSpan.seconds(10)
    /// False breaks the rule: the run does not wait for the map, and the OSD learns of the entry too late.
    package var awaitsMap = true

    package init() {}
}

/// The latency and fault rates of the heartbeat networks.
package struct NetworkManners: Sendable {
    /// How many heartbeat networks there are: 1 to 4.
    package var count = 1
    /// How long a datagram travels while all is well.
    package var delay = TimeSpan.seconds(0.00005)...TimeSpan.seconds(0.002)
    /// One in this many datagrams is lost; 0 means never.
    package var losesOneIn = 0
    /// One in this many datagrams arrives twice; 0 means never.
    package var repeatsOneIn = 0
    /// One in this many datagrams is delayed, so that others overtake it; 0 means never.
    package var delaysOneIn = 0
    /// The longest such delay.
    package var latestArrival = TimeSpan.seconds(3)
    /// One in this many datagrams is corrupted; 0 means never.
    package var corruptsOneIn = 0
    /// One in this many datagrams is accompanied by a forged one; 0 means never.
    package var forgesOneIn = 0
    /// One in this many datagrams is accompanied by a replayed one; 0 means never.
    package var replaysOneIn = 0

    package init() {}
}

/// The behaviour of the simulated hosts.
package struct HostManners: Sendable {
    /// The time from reset or power to a running kernel and daemon.
    package var bootTime = TimeSpan.seconds(2)...TimeSpan.seconds(6)
    /// The time from a daemon's crash to its next start.
    package var daemonRestartTime = TimeSpan.seconds(0.1)...TimeSpan.seconds(0.5)
    /// The daemon's downtime in a restart with the long watchdog ([RESTART-1]); nil for `daemonRestartTime`.
    package var plannedRestartTime: ClosedRange<TimeSpan>?
    /// In a world without managers, the hosts that never run a VM of the pool ([LEAVE-5]).
    package var empty = HostSet()
    /// The hosts that can have a gate ([GATE-1]).
    package var gated = HostSet()
    /// How long a synced write to the incarnation file takes.
    package var persistTime = TimeSpan.seconds(0.001)...TimeSpan.seconds(0.02)
    /// How long libvirt needs to create a paused domain; with nil, a start has one step.
    package var guestStartTime: ClosedRange<TimeSpan>?
    /// How long stopping the guests takes.
    package var guestStopTime = TimeSpan.seconds(0.01)...TimeSpan.seconds(0.3)
    /// Whether the stop of the guests can be proved (cgroup.kill).
    package var provesGuestStop = true
    /// Clocks run at different rates, up to 500 ppm off.
    package var clocksDiffer = true
    /// The watchdog's descriptor outlives the daemon (systemd's fd store).
    package var keepsDescriptor = false
    /// How long a thread takes to run after it is woken.
    package var wakeTime = TimeSpan.zero...TimeSpan.zero
    /// How many protected guests the pool has; 0 leaves the managers out.
    package var guests = 0
    /// Every host has two levels of fence agents, which the managers run.
    package var hasFenceAgents = false
    /// The agents switch a dead host on again.
    package var agentsPowerOn = false
    /// A host that dies leaves locks on its guests' disks, which the master frees.
    package var hasNFSLocks = false
    /// The guests' disks are RBD images, whose watchers outlive their emulators.
    package var hasRBDDisks = false
    /// Every counter starts high, as if the pool had run for years.
    package var areCountersAged = false
    /// Self-fences in a row after which a host stays out ([FAULT-8]); 0 turns the limit off.
    package var selfFenceLimit = 0

    package init() {}
}

/// The configuration of a world.
package struct WorldSettings: Sendable {
    /// The seed of all random choices.
    package var seed: UInt64
    /// How many hosts the pool has.
    package var hostCount: Int
    /// The times of the protocol.
    package var timing: Timing
    /// The majority lease Tm of every host; 0 turns [LEASE-Q] off.
    package var majorityLease = Timing.standardMajorityLease
    /// How many of the hosts `holdfast pool create` makes a pool of; nil gives a fixed host table.
    package var founders: Int?
    package var storage = StorageManners()
    package var network = NetworkManners()
    package var hosts = HostManners()
    /// Datagrams, rounds and feeds appear in the trace as well.
    package var tracesChatter = false

    /// Creates the settings of a fault-free world.
    package init(seed: UInt64, hosts: Int, timing: Timing = Timing(.fast)) {
        precondition(hosts > 0, "a world has at least one host")
        precondition(hosts <= HostIndex.limit, "a world has at most 64 hosts")
        self.seed = seed
        hostCount = hosts
        self.timing = timing
    }

    /// How long a healed pool may take to become whole again: last deaths, certificates, boots, ballots.
    package var convergenceBound: TimeSpan {
        hosts.bootTime.upperBound * 2 + timing.networkTimeout * 10 + timing.certainlyDead * 3
            + storage.latestLanding + network.latestArrival + (hostCount > 2 ? majorityLease : .zero)
            + (hosts.gated.isEmpty ? .zero : Timing.standardReturnWait)
    }

    /// What planned restarts add to `convergenceBound`: one failed restart, and the turns of the others
    /// ([RESTART-2]).
    package var restartBound: TimeSpan {
        Timing.standardRestartAllowance * 2 + (hosts.plannedRestartTime?.upperBound ?? .zero) * hostCount
    }
}
