import NodeRuntime
package import PoolModel

/// How strict the shared disk of a world is.
package struct StorageManners: Sendable {
    /// How long an I/O takes while all is well.
    package var latency = TimeSpan.seconds(0.0003)...TimeSpan.seconds(0.004)
    /// A worker gives an I/O up at its deadline (iSCSI); otherwise it waits for the call (a block device).
    package var givesUp = true
    /// How late a write may land whose writer gave up on it or died.
    package var latestLanding = TimeSpan.seconds(2)
    /// Once in how many cases such a write lands at all; 0 never, 1 always.
    package var lateWriteLandsOneIn = 2
    /// Once in how many cases a write of a host that loses power tears; 0 never.
    package var tearsOneIn = 4
    /// Once in how many cases an I/O is answered with an error; 0 never.
    package var failsOneIn = 0
    /// Once in how many cases the path executes a slot write twice (multipath retry); 0 never.
    package var repeatsOneIn = 0
    /// How late the second execution may be.
    package var latestRepeat = TimeSpan.seconds(3)
    /// The unit of every write: 512 or 4096 bytes.
    package var blockBytes = 512

    /// An ordinary disk.
    package init() {}
}

/// How strict the heartbeat network of a world is.
package struct NetworkManners: Sendable {
    /// How many heartbeat networks there are: 1 to 4.
    package var count = 1
    /// How long a datagram travels while all is well.
    package var delay = TimeSpan.seconds(0.00005)...TimeSpan.seconds(0.002)
    /// Once in how many cases a datagram is lost; 0 never.
    package var losesOneIn = 0
    /// Once in how many cases it arrives twice; 0 never.
    package var repeatsOneIn = 0
    /// Once in how many cases it is late, so that others overtake it; 0 never.
    package var delaysOneIn = 0
    /// How late.
    package var latestArrival = TimeSpan.seconds(3)
    /// Once in how many cases some of its bits are changed; 0 never.
    package var corruptsOneIn = 0
    /// Once in how many cases somebody sends a forged one besides; 0 never.
    package var forgesOneIn = 0
    /// Once in how many cases somebody sends an old one once more besides; 0 never.
    package var replaysOneIn = 0
    /// Heartbeat sockets have room for what waits for peers that do not answer (`SendRoom`).
    ///
    /// Otherwise they have what the kernel gives them, and dead peers can silence a host towards living ones.
    package var hasSendRoom = true

    var sendRoom: Int { hasSendRoom ? SendRoom.ofSocket : SendRoom.ofOrdinarySocket }

    /// An ordinary network.
    package init() {}
}

/// What the hosts of a world are like.
package struct HostManners: Sendable {
    /// From reset or power to a running kernel and daemon.
    package var bootTime = TimeSpan.seconds(2)...TimeSpan.seconds(6)
    /// From a daemon's crash to its next start.
    package var daemonRestartTime = TimeSpan.seconds(0.1)...TimeSpan.seconds(0.5)
    /// How long a synced write to the own file takes.
    package var persistTime = TimeSpan.seconds(0.001)...TimeSpan.seconds(0.02)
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
    /// The pool has had years of lives before the world begins: every counter is high.
    package var areCountersAged = false
    /// Self-fences in a row after which a host stays out ([FAULT-8]); 0 turns the limit off.
    package var selfFenceLimit = 0

    /// Ordinary hosts.
    package init() {}
}

/// What a world is made of.
package struct WorldSettings: Sendable {
    /// The seed of all chance.
    package var seed: UInt64
    /// How many hosts the pool has.
    package var hostCount: Int
    /// The times of the protocol.
    package var timing: Timing
    /// The shared disk.
    package var storage = StorageManners()
    /// The heartbeat network.
    package var network = NetworkManners()
    /// The hosts.
    package var hosts = HostManners()
    /// Datagrams, rounds and feeds stand in the trace as well.
    package var tracesChatter = false

    /// A calm world with the times of `timing`.
    package init(seed: UInt64, hosts: Int, timing: Timing = Timing(.fast)) {
        precondition(hosts > 0, "a world has at least one host")
        precondition(hosts <= HostIndex.limit, "a world has at most 64 hosts")
        self.seed = seed
        hostCount = hosts
        self.timing = timing
    }
}
