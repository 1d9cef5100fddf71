package import LivesetEngine
package import PoolModel
package import Simulator

/// One action on a world, as data: a fault, a repair or an operator request.
package enum Act: Equatable, Sendable {
    /// Applies the fault to each of these hosts.
    case each(HostFault, HostSet)
    /// These hosts lose power, and that stalls the storage of the others, unevenly by up to `spread`.
    case stallingDeath(HostSet, length: TimeSpan, spread: TimeSpan)
    /// A fault or request for the managers of these hosts.
    case manager(ManagerFault, HostSet)
    case byHand(HandAction, HostSet)
    /// Applies the fault to each pair of different hosts from the two sets.
    case link(LinkFault, HostSet, HostSet)
    /// Applies the fault to one network, numbered from 1, of each of these hosts.
    case network(NetworkFault, Int, HostSet)
    /// Datagrams from the first to the second are lost on one network, or arrive there again.
    case linkOnNetwork(Int, isCut: Bool, from: HostSet, to: HostSet)
    /// Corrupts this many datagrams from the first hosts to the second.
    case corrupt(Int, from: HostSet, to: HostSet)
    /// Sends the hosts a forged datagram in the name of the host `as`.
    case forge(Forgery, to: HostSet, as: HostIndex)
    /// Replays this many old datagrams of the host `of` to the hosts.
    case replay(Int, to: HostSet, of: HostIndex)
    /// The world treats I/O or datagrams like this from now on.
    case change(Setting)
    /// An operator edits the configuration of these hosts; it applies from their next daemon run.
    case configure(HostSet, Setting)
    /// Threads of the hosts' daemons are frozen for the given time.
    case freeze(HostSet, HostThreads, TimeSpan)
    /// These hosts sleep for the given time; `paused`: they are virtual, and their clocks do not count it.
    case sleep(HostSet, TimeSpan, paused: Bool)
    /// The watchdogs of these hosts use this timeout instead of the requested one; nil undoes that.
    case watchdogTakes(HostSet, TimeSpan?)
    /// How late the watchdogs of these hosts reset.
    case watchdogResets(HostSet, WatchdogLateness)
    /// The clocks of these hosts drift by this many parts per million.
    case clockRuns(HostSet, Int)
    /// From their next daemon run, these hosts sign with `current` and also accept `previous`.
    case keys(HostSet, current: Int, previous: Int?)
    /// The slots of these hosts become unreadable on the disk.
    case spoilSlots(HostSet, SlotReading.Verdict)
    /// Somebody takes a snapshot of the statefile.
    case copyStatefile
    /// Somebody restores the newest snapshot.
    case restoreStatefile
    /// The statefile of a created pool is lost, restored or recovered.
    case statefile(StatefileFault)
    /// The paths of these hosts lead to a copy of the statefile, the same for all of them.
    case divideStatefile(HostSet)
    /// The paths of these hosts lead to the statefile again.
    case uniteStatefile(HostSet)
    /// Schedules a fault between two actions of each host.
    case interrupt(HostSet, Interruption)
    /// An operator asks this of each of these hosts.
    case ask(HostSet, OperatorRequest)
    /// An operator asks each of these hosts for a change of a created pool.
    case changePool(HostSet, PoolRequest)
    /// These hosts no longer reach one portal of the storage, numbered from 1, or reach it again.
    case portal(Int, isCut: Bool, HostSet)
    /// For this long an operator does `startLeft`, `rebootUnguarded` and `enableDisabled` again and again.
    case lookAfter(TimeSpan)
    /// Every path, link and device is repaired, and power given back.
    case mendEverything
    /// Restarts the daemons of the hosts that left cleanly.
    case startLeft
    /// Reboots the hosts that run unguarded after an emergency disable.
    case rebootUnguarded
    /// A pool that is disabled is enabled again: its VMs are stopped, every host is asked.
    case enableDisabled

    /// Whether the act is a repair or otherwise harmless.
    var isMending: Bool {
        switch self {
        case .each(let fault, _): fault.isMending
        case .manager(let fault, _): ManagerFault.repairs.contains(fault)
        case .link(let fault, _, _): fault.isMending
        case .network(let fault, _, _): fault.isMending
        case .linkOnNetwork(_, let isCut, _, _), .portal(_, let isCut, _): !isCut
        case .mendEverything, .startLeft, .rebootUnguarded, .enableDisabled, .keys, .configure: true
        case .watchdogTakes(_, let timeout): timeout == nil
        case .watchdogResets(_, let lateness): lateness != .full
        case .ask(_, let request): request == .stay || request == .clearQuarantine || request == .enable
        case .copyStatefile, .uniteStatefile, .changePool, .lookAfter: true
        case .statefile(let fault): fault == .find || fault == .recover
        case .corrupt, .forge, .replay, .change, .freeze, .sleep, .clockRuns, .spoilSlots, .interrupt,
            .restoreStatefile, .divideStatefile, .stallingDeath, .byHand:
            false
        }
    }

    /// The number of the network that it names; nil when it names none.
    var networkNumber: Int? {
        switch self {
        case .network(_, let number, _), .linkOnNetwork(let number, _, _, _): number
        default: nil
        }
    }
}

/// An act and its instant, counted from the world's start.
package struct TimedAct: Equatable, Sendable {
    package var time: TimeSpan
    package var act: Act

    package init(_ time: TimeSpan, _ act: Act) {
        self.time = time
        self.act = act
    }
}
