import CLinux
import NodeRuntime
package import PoolModel
import Synchronization

/// The time since boot, including suspend, unaffected by time daemons.
///
/// The clock is CLOCK_MONOTONIC_RAW plus the time spent in suspend. Time daemons slew CLOCK_MONOTONIC and
/// CLOCK_BOOTTIME, chrony by up to 83,333 ppm. A lease allows for only 500 ppm (timing.md, section 8).
///
/// The corresponding C function is `clock_gettime`, in the vDSO: no system call, no allocation.
package struct BootClock: HostClock, BitwiseCopyable, Sendable {
    /// The largest total suspend time that any thread of this process has seen.
    private static let slept = Atomic<Int64>(.min)

    package init() {}

    package func now() -> MonotonicInstant { read().now }

    /// Sleeps until `instant`; only ordinary threads and tests do this.
    package func sleep(until instant: MonotonicInstant) {
        while true {
            let (now, kernel) = read()
            guard now < instant else { return }
            hf_sleep_until(kernel.boot + (instant - now).nanoseconds)
        }
    }

    /// Converts `instant` to the expiry time of a timer on CLOCK_BOOTTIME.
    ///
    /// While the kernel's clocks are slewed the timer is early or late by up to a tenth of the wait.
    func timerEnd(for instant: MonotonicInstant) -> Int64 {
        let (now, kernel) = read()
        return kernel.boot + (instant - now).nanoseconds
    }

    /// A reading of CLOCK_BOOTTIME, in nanoseconds, that comes no later than `instant` however it is slewed.
    package func kernelTime(notAfter instant: MonotonicInstant) -> UInt64 {
        let (now, kernel) = read()
        return UInt64(max(1, kernel.boot + max(0, (instant - now).nanoseconds) / 10 * 9))
    }

    private func read() -> (now: MonotonicInstant, kernel: KernelClocks) {
        let kernel = KernelClocks(hf_read_clocks())
        let before = BootClock.slept.load(ordering: .relaxed)
        var slept = before
        let now = kernel.instant(slept: &slept)
        if slept > before { BootClock.slept.max(slept, ordering: .relaxed) }
        return (now, kernel)
    }
}

/// What the kernel's clocks showed, in nanoseconds, read in this order.
struct KernelClocks: BitwiseCopyable, Sendable {
    /// CLOCK_BOOTTIME: counts during suspend; slewed.
    var boot: Int64
    /// CLOCK_MONOTONIC: stops during suspend; slewed.
    var monotonic: Int64
    /// CLOCK_MONOTONIC_RAW: stops during suspend; never slewed.
    var raw: Int64

    /// The instant that these readings give.
    ///
    /// `slept` is the total suspend time known so far, and is updated. The first two clocks are slewed
    /// equally, so their difference is the suspend time. A thread that stalls between the two readings
    /// underestimates it, so the maximum is kept.
    func instant(slept: inout Int64) -> MonotonicInstant {
        slept = max(slept, boot - monotonic)
        return MonotonicInstant(nanoseconds: raw + slept)
    }
}

extension KernelClocks {
    fileprivate init(_ clocks: hf_clocks) {
        self.init(boot: clocks.boot, monotonic: clocks.monotonic, raw: clocks.raw)
    }
}

/// The time of day, for records that outlive a boot and for people; never for a decision about a lease.
package enum WallClock {
    /// Nanoseconds since 1970-01-01 UTC.
    ///
    /// The corresponding C function is `clock_gettime(CLOCK_REALTIME)`.
    package static var nanosecondsSince1970: Int64 { hf_wall_clock() }
    /// Seconds since 1970-01-01 UTC.
    package static var secondsSince1970: Int64 { hf_wall_clock() / 1_000_000_000 }
}

/// Random bits from the kernel, for nonces and generations.
package enum KernelRandom {
    /// 64 random bits.
    ///
    /// The corresponding C function is `getrandom`; its failure on a booted kernel is a bug.
    package static func bits64() -> UInt64 {
        var value: UInt64 = 0
        // Fills exactly the bytes of `value`.
        let result = unsafe withUnsafeMutableBytes(of: &value) { unsafe hf_random($0.baseAddress, $0.count) }
        precondition(result == 0, "the kernel's random numbers are always there after boot")
        return value
    }

    package static func bits128() -> UInt128 { UInt128(bits64()) << 64 | UInt128(bits64()) }
}
