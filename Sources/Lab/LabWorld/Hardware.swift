import Glibc
package import LabPlatform

/// The emulated hardware of one host: a watchdog card and a sysrq file.
///
/// The emulation runs in its own process and knows nothing about the daemon. It keeps counting while the host
/// is frozen, and resets the host without help from other lab processes.
package final class Hardware: FuseFiles {
    private var watchdog = EmulatedWatchdog()
    private let host: String
    private let stop: HostStop
    private let output = LabDescriptor(owning: 1)

    private enum Number {
        static let root: UInt64 = 1
        static let watchdog: UInt64 = 2
        static let sysrq: UInt64 = 3
    }

    init(host: String, stop: HostStop) {
        self.host = host
        self.stop = stop
    }

    /// Serves the hardware of `host` until the input ends.
    package static func run(directory: String, host: String) throws(LabError) {
        let plan = try LabPlan.load(directory: directory)
        let paths = LabPaths(root: directory).host(host)
        let hardware = Hardware(host: host, stop: HostStop(plan: plan, host: host))
        let volume = try FuseVolume(at: paths.devices, name: "holdfast-lab-\(host)", files: hardware)
        try Bench.run(
            Bench.Parts(volume: volume, obey: { hardware.obey($0) }, tick: { hardware.tick($0) })
        )
    }

    private func say(_ text: String) {
        output.write(text: "event \(text)\n")
    }

    private func obey(_ line: String) -> String {
        switch line {
        case "power-cycle": watchdog.reset(byCard: false)
        case "power-cycle watchdog": watchdog.reset(byCard: true)
        case "nowayout": watchdog.hasNoWayOut = true
        case "sleep": watchdog.sleep(at: LabClock.now)
        case "wake": watchdog.wake(at: LabClock.now)
        default: return "unknown command \(line)"
        }
        return "ok"
    }

    private func tick(_ now: Int64) -> Int64? {
        if watchdog.fires(at: now) {
            stop.now()
            say("reset watchdog")
        }
        return watchdog.deadline
    }

    private func sysrq(_ letter: UInt8) {
        switch letter {
        case UInt8(ascii: "b"), UInt8(ascii: "c"):
            stop.now()
            say("reset sysrq")
        case UInt8(ascii: "o"):
            stop.now()
            say("off sysrq")
        default: break
        }
    }

    // FUSE requests.

    /// The two files and their directory.
    package func node(_ number: UInt64) -> FuseNode? {
        switch number {
        case Number.root: FuseNode(number: number, name: "", isDirectory: true, permissions: 0o755)
        case Number.watchdog: FuseNode(number: number, name: "watchdog")
        case Number.sysrq: FuseNode(number: number, name: "sysrq", permissions: 0o200)
        default: nil
        }
    }

    package func children(of directory: UInt64) -> [FuseNode] {
        directory == Number.root ? [Number.watchdog, Number.sysrq].compactMap { node($0) } : []
    }

    /// Files cannot be created here.
    package func create(_ name: String, in directory: UInt64) -> FuseNode? { nil }

    /// Opening the watchdog arms it.
    package func open(_ number: UInt64) -> Int32 {
        guard number == Number.watchdog else { return 0 }
        let outcome = watchdog.open(at: LabClock.now)
        say(outcome == 0 ? "watchdog opened" : "watchdog open refused: busy")
        return outcome
    }

    /// Closing the watchdog disarms it only after a magic character.
    package func close(_ number: UInt64) {
        guard number == Number.watchdog else { return }
        // After a reset the card is already closed, so there is nothing to report.
        guard watchdog.isOpen else { return }
        say(
            watchdog.close(at: LabClock.now)
                ? "watchdog closed and disarmed" : "watchdog closed without V: it counts on"
        )
    }

    /// Neither file can be read.
    package func read(_ number: UInt64, offset: Int64, count: Int, reply: FuseReply) {
        reply.finish(EINVAL)
    }

    /// Feeds the watchdog or runs a sysrq command.
    package func write(_ number: UInt64, offset: Int64, bytes: [UInt8], reply: FuseReply) {
        if number == Number.watchdog {
            watchdog.write(bytes, at: LabClock.now)
        } else if let letter = bytes.first {
            sysrq(letter)
        }
        reply.finish(writing: bytes.count)
    }

    package func sync(_ number: UInt64, reply: FuseReply) { reply.finish(0) }

    /// Opening with O_TRUNC is no error, as with a device.
    package func resize(_ number: UInt64, to size: Int64) -> Int32 { 0 }

    /// The watchdog's commands.
    package func control(
        _ number: UInt64,
        command: UInt32,
        input: [UInt8],
        outputCount: Int,
        reply: FuseReply
    ) {
        guard number == Number.watchdog else { return reply.finish(ENOTTY) }
        switch watchdog.control(command, input: input, at: LabClock.now) {
        case .output(let bytes): reply.finish(control: bytes)
        case .failure(let number): reply.finish(number)
        }
    }
}
