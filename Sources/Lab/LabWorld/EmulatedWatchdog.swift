import Glibc

/// A model of a watchdog card that is as strict as the kernel's watchdog core.
///
/// Opening it arms and feeds it. A second open is refused. Any write feeds it, and a write that contains `V`
/// lets the next close disarm it. Any other close leaves it running, and with *nowayout* every close does.
/// The caller passes the time, in nanoseconds of one clock.
package struct EmulatedWatchdog: Sendable {
    /// The timeout in whole seconds, as real cards take it.
    package private(set) var timeoutSeconds = 60
    package private(set) var isArmed = false
    package private(set) var isOpen = false
    /// When the watchdog will fire; nil while it is not counting.
    package private(set) var deadline: Int64?
    /// Once the watchdog is armed, only a reset stops it.
    package var hasNoWayOut = false
    private var expectsClose = false
    private var lastBootWasByCard = false
    /// What was left of its countdown when its host fell asleep.
    private var leftAsleep: Int64?

    /// A card after power-on: not armed.
    package init() {}

    /// The result of an ioctl.
    package enum Answer: Equatable, Sendable {
        /// The call worked and gives these bytes back.
        case output([UInt8])
        /// The call failed with this error number.
        case failure(Int32)
    }

    private mutating func feed(at now: Int64) {
        deadline = now + Int64(timeoutSeconds) * 1_000_000_000
    }

    /// open(2): zero or EBUSY.
    package mutating func open(at now: Int64) -> Int32 {
        if isOpen { return EBUSY }
        isOpen = true
        isArmed = true
        expectsClose = false
        feed(at: now)
        return 0
    }

    /// write(2).
    package mutating func write(_ bytes: [UInt8], at now: Int64) {
        guard !bytes.isEmpty else { return }
        expectsClose = bytes.contains(UInt8(ascii: "V"))
        if isArmed { feed(at: now) }
    }

    /// close(2) of the last descriptor; returns whether that disarmed it.
    ///
    /// Without the magic character the kernel feeds once more (watchdog_release in
    /// drivers/watchdog/watchdog_dev.c), and so does this card.
    package mutating func close(at now: Int64) -> Bool {
        isOpen = false
        guard expectsClose, !hasNoWayOut else {
            if isArmed { feed(at: now) }
            return false
        }
        expectsClose = false
        isArmed = false
        deadline = nil
        return true
    }

    /// ioctl(2).
    package mutating func control(_ command: UInt32, input: [UInt8], at now: Int64) -> Answer {
        switch command {
        case Command.support: return .output(EmulatedWatchdog.support)
        case Command.status: return .output(bytes(0))
        case Command.bootStatus: return .output(bytes(lastBootWasByCard ? 0x20 : 0))
        case Command.keepAlive:
            if isArmed { feed(at: now) }
            return .output(bytes(0))
        case Command.setTimeout:
            guard let wanted = number(input) else { return .failure(EFAULT) }
            guard (1...65535).contains(wanted) else { return .failure(EINVAL) }
            timeoutSeconds = Int(wanted)
            if isArmed { feed(at: now) }
            return .output(bytes(wanted))
        case Command.timeout: return .output(bytes(Int32(timeoutSeconds)))
        case Command.timeLeft:
            guard let deadline else { return .output(bytes(0)) }
            return .output(bytes(Int32(max(0, (deadline - now) / 1_000_000_000))))
        case Command.setOptions:
            // This ioctl is encoded as read-only, so FUSE never passes its argument. It cannot stop the card.
            return .failure(hasNoWayOut ? EBUSY : EOPNOTSUPP)
        case Command.preTimeout, Command.setPreTimeout:
            // Optional, and this card has none.
            return .failure(EOPNOTSUPP)
        default: return .failure(ENOTTY)
        }
    }

    /// Pauses the countdown while the host sleeps, as most drivers do.
    package mutating func sleep(at now: Int64) {
        guard let deadline else { return }
        leftAsleep = deadline - now
        self.deadline = nil
    }

    /// Resumes the countdown.
    package mutating func wake(at now: Int64) {
        guard let left = leftAsleep else { return }
        leftAsleep = nil
        deadline = now + left
    }

    /// Whether the watchdog fires now.
    ///
    /// A watchdog that fires stops counting, because the host is being reset.
    package mutating func fires(at now: Int64) -> Bool {
        guard isArmed, let deadline, now >= deadline else { return false }
        isArmed = false
        self.deadline = nil
        return true
    }

    /// Returns the card to its power-on state and records whether it caused the reset.
    package mutating func reset(byCard: Bool) {
        let hadNoWayOut = hasNoWayOut
        self = EmulatedWatchdog()
        hasNoWayOut = hadNoWayOut
        lastBootWasByCard = byCard
    }

    private enum Command {
        static let support: UInt32 = 0x8028_5700
        static let status: UInt32 = 0x8004_5701
        static let bootStatus: UInt32 = 0x8004_5702
        static let setOptions: UInt32 = 0x8004_5704
        static let keepAlive: UInt32 = 0x8004_5705
        static let setTimeout: UInt32 = 0xC004_5706
        static let timeout: UInt32 = 0x8004_5707
        static let setPreTimeout: UInt32 = 0xC004_5708
        static let preTimeout: UInt32 = 0x8004_5709
        static let timeLeft: UInt32 = 0x8004_570A
    }

    /// struct watchdog_info: options (CARDRESET | SETTIMEOUT | MAGICCLOSE | KEEPALIVEPING), firmware 1, 32
    /// bytes of name.
    private static var support: [UInt8] {
        let options: UInt32 = 0x0020 | 0x0080 | 0x0100 | 0x8000
        let name = Array("Holdfast lab watchdog".utf8)
        return littleEndian(options) + littleEndian(1) + name + [UInt8](repeating: 0, count: 32 - name.count)
    }

    private static func littleEndian(_ value: UInt32) -> [UInt8] {
        (0..<4).map { UInt8(truncatingIfNeeded: value >> (8 * UInt32($0))) }
    }

    private func bytes(_ value: Int32) -> [UInt8] { EmulatedWatchdog.littleEndian(UInt32(bitPattern: value)) }

    private func number(_ input: [UInt8]) -> Int32? {
        guard input.count >= 4 else { return nil }
        return Int32(bitPattern: input.prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) })
    }
}
