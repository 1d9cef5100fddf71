import LivesetEngine
import NodeRuntime
import PoolModel

/// The watchdog device of a simulated host, as its fence loop sees it.
@safe
struct SimulatedWatchdogPort: WatchdogPort {
    // The world owns its hosts, a host owns its run, and the run owns its ports, so these references stay
    // valid. Reference counting took 5 % of a swarm's time.
    unowned(unsafe) let world: World
    unowned(unsafe) let host: SimulatedHost
    let shared: RunSharedState

    var isOpen: Bool { shared.isDeviceOpen }

    mutating func open(timeout: TimeSpan) -> WatchdogOutcome {
        unsafe world.openDevice(of: host, shared, timeout: timeout)
    }

    mutating func feed() -> Bool { unsafe world.feedDevice(of: host) }

    mutating func disarm(_ permit: consuming DisarmPermit) -> DisarmOutcome {
        unsafe world.disarmDevice(of: host, shared, permit)
    }
}

/// Sysrq of a simulated host.
@safe
struct SimulatedTrigger: FirePort {
    unowned(unsafe) let host: SimulatedHost
    let shared: RunSharedState

    /// The world resets the host when the fence loop's turn is over; a broken sysrq does nothing.
    mutating func fire(guestsStopped: Bool) { if unsafe !host.sysrqBroken { shared.hasFired = true } }

    /// Models the worst case of an orderly reboot: it hangs forever.
    mutating func reboot() {}
}
