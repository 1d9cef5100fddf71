import LivesetEngine
import PoolModel
import Simulator

/// Faults of managers, hypervisors and VMs.
extension FaultSource {
    mutating func manager(_ host: HostSet, _ fault: ManagerFault, then repair: ManagerFault) {
        act(.manager(fault, host))
        act(.manager(repair, host), after: length())
    }

    mutating func managerFault(_ host: HostSet) {
        if chance.oneIn(2) { return act(.manager(.crashManager, host)) }
        manager(host, .stopManager, then: .continueManager)
    }

    mutating func vmFault(_ host: HostSet) {
        if chance.oneIn(3) { act(.manager(.failStart, host)) }
        act(.manager(chance.oneIn(2) ? .crashVM : .cycleVMs, host))
        disturb(host, within: .seconds(2))
    }

    mutating func migration(_ host: HostSet) {
        act(.manager(.migrateVMs, host))
        disturb(anyHost(), within: .seconds(6))
    }

    /// In most cases, a second fault strikes while the managers still work on the first one.
    private mutating func disturb(_ host: HostSet, within longest: TimeSpan) {
        let delay = span(.zero, longest)
        switch chance.below(5) {
        case 0: act(.manager(.crashManager, host), after: delay)
        case 1: fault(.reboot, host, after: delay)
        case 2: act(.ask(host, .moveMaster(HostIndex(chance.below(hosts)))), after: delay)
        case 3: fault(.crashDaemon, host, after: delay)
        default: break
        }
    }
}
