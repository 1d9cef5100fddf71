/// Converts between the two clocks on an emulated host's console.
///
/// Kernel lines count from boot, and daemon lines carry the time of day. With both, the time between two
/// lines is measured inside the host. A busy computer delays the lines but does not change their timestamps.
struct VMClock {
    /// What the kernel is asked to print: its own time, the time of day, and CLOCK_BOOTTIME.
    static let markCommand =
        "read -r up idle </proc/uptime; echo \"LAB: clock $(/lab/bin/date +%s.%N) $up\" >/dev/kmsg"
    private static let mark = "LAB: clock "
    private static let day = 86_400.0

    /// The time of day when the kernel's clock began, in seconds.
    private let start: Double
    /// CLOCK_BOOTTIME when the kernel's clock began.
    private let bootTime: Double

    /// Parses the output of `markCommand`; returns nil for any other line.
    init?(_ line: String) {
        guard let kernel = VMClock.kernelSeconds(line), let place = line.firstRange(of: VMClock.mark) else {
            return nil
        }
        let times = line[place.upperBound...].split(separator: " ").compactMap { Double($0) }
        guard times.count == 2 else { return nil }
        start = times[0].truncatingRemainder(dividingBy: VMClock.day) - kernel
        bootTime = times[1] - kernel
    }

    /// Converts the daemon's boot clock to kernel seconds.
    ///
    /// This is accurate to 10 ms, because nothing slews the clocks in the host.
    func kernelSeconds(ofBootTime nanoseconds: Int64) -> Double { Double(nanoseconds) / 1e9 - bootTime }

    /// The timestamp of a kernel line such as `[   71.160563] sysrq: Resetting`.
    static func kernelSeconds(_ line: String) -> Double? {
        guard line.hasPrefix("["), let end = line.firstIndex(of: "]") else { return nil }
        return Double(line[line.index(after: line.startIndex)..<end].filter { $0 != " " })
    }

    /// The time, in kernel seconds, of a daemon line such as `2026-12-18T02:04:21.848Z critical ...`.
    func logSeconds(_ line: String) -> Double? {
        guard let time = line.split(separator: " ").first, time.hasSuffix("Z"),
            let clock = time.dropLast().split(separator: "T").last
        else { return nil }
        let parts = clock.split(separator: ":").compactMap { Double($0) }
        guard parts.count == 3 else { return nil }
        let since = parts[0] * 3600 + parts[1] * 60 + parts[2] - start
        // Midnight may have passed between the boot and the line.
        return since < -VMClock.day / 2 ? since + VMClock.day : since
    }
}
