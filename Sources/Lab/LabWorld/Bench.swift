import LabPlatform

/// The main loop of a bench process: a helper that serves a host's hardware or disk as a FUSE volume.
///
/// The process reads one command per line and answers each with a `done ...` line. It may print `event ...`
/// lines at any time. It exits when its input closes, so it never outlives the lab.
struct Bench {
    struct Parts {
        let volume: FuseVolume
        /// Handles a command from the supervisor and returns the answer.
        let obey: (String) -> String
        /// Runs the work that is due and returns the next deadline.
        let tick: (Int64) -> Int64?
    }

    /// Serves until the input ends.
    ///
    /// Uses real-time priority if permitted, because load never delays real hardware.
    static func run(_ parts: Parts) throws(LabError) {
        let signals = try Signals()
        let input = LineConnection(LabDescriptor(owning: 0))
        let output = LabDescriptor(owning: 1)
        _ = Namespaces.becomeRealtime(priority: 2)
        output.write(text: "event ready\n")
        while !parts.volume.isEnded {
            let due = parts.tick(LabClock.now)
            let wait =
                due.map { max(0, ($0 - LabClock.now + LabClock.millisecond - 1) / LabClock.millisecond) }
                ?? 3_600_000
            let ready = LabPoller.readable(
                [signals.number, input.number, parts.volume.number],
                milliseconds: Int(min(wait, 3_600_000))
            )
            if ready.contains(parts.volume.number) { parts.volume.serve() }
            if ready.contains(input.number) {
                for line in input.receive() { output.write(text: "done \(parts.obey(line))\n") }
                if input.isClosed { break }
            }
            if ready.contains(signals.number), signals.next() == .stop { break }
        }
        parts.volume.unmount()
    }
}
