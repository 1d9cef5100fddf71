/// Counts a host's attempts to join; it grows with each new incarnation ([INC-1]).
///
/// 0 means "never": no host ever runs under number 0.
public struct IncarnationNumber: BitwiseCopyable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The count.
    public let rawValue: UInt32

    /// The incarnation with this count.
    public init(_ rawValue: UInt32) { self.rawValue = rawValue }

    /// No incarnation.
    public static let none = IncarnationNumber(0)

    /// The number after this one.
    public var next: IncarnationNumber { IncarnationNumber(rawValue + 1) }

    /// Older first.
    public static func < (left: IncarnationNumber, right: IncarnationNumber) -> Bool {
        left.rawValue < right.rawValue
    }

    /// The count.
    public var description: String { "\(rawValue)" }
}

/// The kernel's boot id: 128 random bits, new at each boot of the host.
public struct BootID: BitwiseCopyable, Hashable, Sendable {
    /// The 128 bits.
    public let rawValue: UInt128

    /// The boot with these bits.
    public init(_ rawValue: UInt128) { self.rawValue = rawValue }

    /// No boot: the slot was never written.
    public static let none = BootID(0)

    /// The boot id as /proc/sys/kernel/random/boot_id writes it.
    public var uuid: String { UUIDText.of(rawValue) }
}

/// A random value per daemon start, which distinguishes this run's echoes from those of an earlier run.
public struct RunNonce: BitwiseCopyable, Hashable, Sendable {
    /// The 64 bits.
    public let rawValue: UInt64

    /// The run with these bits.
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// No run.
    public static let none = RunNonce(0)
}

/// One incarnation of a host: its number, the kernel's boot and the daemon's run ([INC-1]).
public struct Incarnation: BitwiseCopyable, Hashable, Sendable {
    /// The number by which views identify this incarnation; it only grows.
    public var number: IncarnationNumber
    /// The kernel's boot id.
    public var boot: BootID
    /// The daemon run's nonce.
    public var nonce: RunNonce

    /// Creates an incarnation.
    public init(number: IncarnationNumber, boot: BootID, nonce: RunNonce) {
        self.number = number
        self.boot = boot
        self.nonce = nonce
    }

    /// No incarnation at all.
    public static let none = Incarnation(number: .none, boot: .none, nonce: .none)
}

/// The state of the last used incarnation number, as recorded in the host's incarnation file ([INC-1]).
public enum IncarnationMark: UInt8, BitwiseCopyable, Sendable {
    /// Taken, never admitted: the next run may take a higher number in the same boot.
    case taken = 0
    /// Written before the watchdog was opened: this number counts as having adopted a view.
    case held = 1
    /// Written before a tombstone was issued: no later run uses this number.
    case spent = 2
}

/// A host's record of its incarnation number, written and synced before the number is used.
public struct PersistedIncarnation: BitwiseCopyable, Hashable, Sendable {
    /// The boot in which it was written.
    public var boot: BootID
    /// The number.
    public var number: IncarnationNumber
    /// The state of the number.
    public var mark: IncarnationMark
    /// For each peer, the number under which it is known to be unguarded ([LEAVE-4]).
    public var unguarded = PerHost<IncarnationNumber>(repeating: .none)

    /// Creates the record from its fields.
    public init(boot: BootID, number: IncarnationNumber, mark: IncarnationMark) {
        self.boot = boot
        self.number = number
        self.mark = mark
    }
}

/// Identifies a pool configuration; each new statefile has a new one.
public struct PoolGeneration: BitwiseCopyable, Hashable, Sendable {
    /// The UUID's 128 bits, big-endian as it is written.
    public let rawValue: UInt128

    /// The generation with this UUID.
    public init(_ rawValue: UInt128) { self.rawValue = rawValue }

    /// The usual text: 8-4-4-4-12 hex digits in lower case.
    public var uuid: String { UUIDText.of(rawValue) }
}

/// A UUID in its usual notation.
enum UUIDText {
    static func of(_ bits: UInt128) -> String {
        let digits = String(bits, radix: 16)
        var rest = (String(repeating: "0", count: 32 - digits.count) + digits)[...]
        var parts: [Substring] = []
        for length in [8, 4, 4, 4, 12] {
            parts.append(rest.prefix(length))
            rest = rest.dropFirst(length)
        }
        return parts.joined(separator: "-")
    }
}
