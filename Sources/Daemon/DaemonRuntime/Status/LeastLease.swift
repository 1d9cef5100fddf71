import LivesetEngine
import PoolModel

/// The lowest recent remaining lease time of a member, rounded down to tenths of a second.
///
/// The value is stable in normal operation, because each change is sent to systemd.
struct LeastLease {
    private var least = TimeSpan.forever
    private var reported = TimeSpan.forever
    private var nextReport = MonotonicInstant.distantPast

    /// The minimum of the last 10 to 20 seconds, this moment included; nil without a lease.
    mutating func record(_ status: EngineStatus?, now: MonotonicInstant) -> TimeSpan? {
        guard let status, status.phase == .member, status.leaseUntil > now else {
            self = LeastLease()
            return nil
        }
        least = min(least, status.leaseUntil - now)
        if now >= nextReport {
            reported = least
            least = .forever
            nextReport = now + .seconds(10)
        }
        let tenth: Int64 = 100_000_000
        return TimeSpan(nanoseconds: min(reported, least).nanoseconds / tenth * tenth)
    }
}
