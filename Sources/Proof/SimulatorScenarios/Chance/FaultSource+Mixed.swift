import LivesetEngine
import PoolModel
import Simulator

/// The faults that only mixed worlds have.
extension FaultSource {
    mutating func wholeArray() {
        let all = HostNames.all
        switch chance.below(6) {
        case 0, 1: strike(all, .failStorage, thenMend: .plugStorage)
        case 2:
            fault(.cutStorage, all)
            fault(.plugStorage, all, after: min(settings.majorityLease, timing.certainlyDead * 2) + length())
        default:
            // Another controller takes over: I/O hangs for a moment, and no session survives.
            let back = span(.zero, timing.storageTimeout)
            fault(.cutStorage, all)
            fault(.loseSession, all, after: back)
            fault(.plugStorage, all, after: back)
        }
    }
}
