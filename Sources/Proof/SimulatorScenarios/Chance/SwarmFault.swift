/// The kinds of faults that a swarm chooses from.
package enum SwarmFault: String, CaseIterable, Sendable {
    /// Power off, and on again later.
    case power
    /// A reset.
    case reboot
    /// A daemon crash, or several in a row.
    case daemonCrash
    /// All threads are frozen.
    case freeze
    /// One thread is frozen.
    case threadFreeze
    /// A host's storage hangs or fails for a while.
    case storage
    /// Everybody's storage hangs for a while.
    case array
    /// Hosts die, and that stalls the storage of the others for 5 to 110 s.
    case stallingDeath
    /// Some hosts lose their storage and their links to the others, but hear each other.
    case island
    /// Single I/O of a host goes wrong: a torn write, an error, a lost session.
    case storageMishap
    /// The array is slow, or fails now and then, for a while.
    case poorArray
    /// A host's network is gone for a while.
    case network
    /// One direction of one link is gone for a while.
    case link
    /// The whole network is gone for a while.
    case wholeNetwork
    /// One of several networks is gone for a host or for all.
    case oneNetwork
    /// Datagrams are queued and then arrive all at once.
    case clog
    /// Damaged, forged and replayed datagrams.
    case datagrams
    /// The network loses, delays and duplicates many datagrams for a while.
    case poorNetwork
    /// Sysrq breaks on one host.
    case sysrq
    /// A fault strikes between two acts of a host.
    case interruption
    /// An operator asks for something that is safe to ask.
    case operatorRequest
    /// Several proposers stall during their ballots, so that they compete in one instance.
    case duel
    /// A slot or an old ballot record is corrupted on the disk.
    case spoiltBlock
    /// A watchdog cannot be opened, fed or stopped, or resets late.
    case watchdog
    /// An incarnation file cannot be written or read.
    case ownFile
    /// An incarnation file is gone, or a slot is torn, when a daemon or a host restarts.
    case lostTraces
    /// A machine with the same name starts.
    case clone
    /// A clock changes its rate.
    case clock
    /// A stop of guests cannot be proved for a while.
    case guestStops
    /// A host is given the other of the two keys that are valid.
    case keys
    /// The emergency disable of a host, and its reboot later.
    case unguarded
    /// The pool is disabled, and enabled again.
    case disable
    /// All power is lost, and the first host that comes back is told to form by force.
    case forcedForming
    /// One host, or all, are configured with another policy, and their daemons are restarted.
    case configuration
    /// A manager crashes or hangs.
    case manager
    /// libvirtd is down for a while.
    case hypervisor
    /// A VM crashes, fails to start, or is stopped and started.
    case vm
    /// VMs migrate, and often a fault strikes meanwhile.
    case migration
    case maintenance
    case recordArea
    /// The array answers everybody with errors, changes its controller, or is gone for long.
    case wholeArray
    /// A host's fence agents hang, are slow or fail, and often the host fails meanwhile.
    case fenceAgent
    /// A host stays off for long, so that only the master can free its locks on NFS and RBD.
    case nfsLocks
    /// The hosts, addresses, times or key of the pool change; often a fault strikes meanwhile.
    case change
    /// One portal of the storage is gone for a host or for all.
    case portal
    /// The statefile is lost or restored, and often `pool recover` runs among other faults.
    case recovery
    /// Racks, placement rules and a promise; then hosts fail.
    case rules
    /// A write of a VM hangs in its host's kernel, and often the VM or the host ends meanwhile.
    case hungWrite
    /// An operator migrates, edits, copies, clones, releases and overrides, often during another fault.
    case byHand
    /// One host or all are cut off from both channels, and often a barrier or a daemon fails meanwhile.
    case gate
    /// `statefile move` runs among other faults; some of its runs are cut off, and repeated.
    case move
    /// `vm move-disk` runs, and a fault strikes meanwhile.
    case diskMove
    /// Disks move to mirrors, which then lose a link, a volume or a host.
    case mirror
    /// A host misses a recovery and a rotation, and then boots where the former statefile works.
    case missedRecovery
    /// A host has a copied share or a dead bridge, cannot start VMs, or its checks hang; then another dies.
    case standby

    package static let ofManagers: [SwarmFault] = [
        .manager, .hypervisor, .vm, .migration, .maintenance, .recordArea,
    ]

    /// The kinds that make a world with managers a mixed one.
    ///
    /// A run that leaves them all out draws what it always drew, so the seeds that catch mutants stay valid.
    package static let ofMixedWorlds: [SwarmFault] = [
        .wholeArray, .fenceAgent, .nfsLocks, .change, .portal, .recovery, .rules, .hungWrite, .byHand, .move,
        .diskMove, .mirror, .missedRecovery, .standby,
    ]
}
