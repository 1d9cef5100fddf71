/// Brings the two clocks of a virtual machine's console together: the kernel's lines count from the boot,
/// those of the daemon's log tell the time of day.
///
/// What lies between two lines is so measured inside of the machine: a busy computer shows the lines late,
/// but not with later times.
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

    /// A clock from a line that the command above had printed; nil for any other line.
    init?(_ line: String) {
        guard let kernel = VMClock.kernelSeconds(line), let place = line.firstRange(of: VMClock.mark) else {
            return nil
        }
        let times = line[place.upperBound...].split(separator: " ").compactMap { Double($0) }
        guard times.count == 2 else { return nil }
        start = times[0].truncatingRemainder(dividingBy: VMClock.day) - kernel
        bootTime = times[1] - kernel
    }

    /// Seconds since the boot of an instant of the daemon's boot clock; to 10 ms, for nobody slews the clocks
    /// there.
    func kernelSeconds(ofBootTime nanoseconds: Int64) -> Double { Double(nanoseconds) / 1e9 - bootTime }

    /// Seconds since the boot of a line of the kernel, `[   71.160563] sysrq: Resetting`.
    static func kernelSeconds(_ line: String) -> Double? {
        guard line.hasPrefix("["), let end = line.firstIndex(of: "]") else { return nil }
        return Double(line[line.index(after: line.startIndex)..<end].filter { $0 != " " })
    }

    /// Seconds since the boot of a line of a daemon, `2026-12-18T02:04:21.848Z critical ...`.
    func logSeconds(_ line: String) -> Double? {
        guard let time = line.split(separator: " ").first, time.hasSuffix("Z"),
            let clock = time.dropLast().split(separator: "T").last
        else { return nil }
        let parts = clock.split(separator: ":").compactMap { Double($0) }
        guard parts.count == 3 else { return nil }
        let since = parts[0] * 3600 + parts[1] * 60 + parts[2] - start
        // A boot before midnight, a line after it.
        return since < -VMClock.day / 2 ? since + VMClock.day : since
    }
}
