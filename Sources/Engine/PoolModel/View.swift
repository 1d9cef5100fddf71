/// The number of a view in the chain of views; 0 is the view written by *format*.
public struct Epoch: BitwiseCopyable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The position in the chain.
    public let rawValue: UInt64

    /// The epoch at this position.
    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    /// The epoch of the view that *format* writes.
    public static let zero = Epoch(0)

    /// The next epoch.
    public var next: Epoch { Epoch(rawValue + 1) }

    /// Earlier first.
    public static func < (left: Epoch, right: Epoch) -> Bool { left.rawValue < right.rawValue }

    /// The position.
    public var description: String { "\(rawValue)" }
}

/// What the pool as a whole does ([JOIN-3], [LEAVE-2]).
public enum PoolState: UInt8, BitwiseCopyable, Sendable {
    /// Hosts are arming; no VMs are restarted yet, and an expired lease only disarms its host.
    case enabling = 1
    /// Armed: hosts fence, VMs are restarted.
    case active = 2
    /// Disarmed everywhere.
    case disabled = 3
}

/// Why a view left a host out (section 6).
public enum RemovalReason: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// Nobody heard the host, its slot did not change, and nobody vouched for it ([FAULT-1]).
    case silent = 1
    /// The host was on the wrong side of a network partition ([FAULT-2], [FAULT-3]).
    case partitioned = 2
    /// The host was without storage for longer than `storage-loss-limit` ([FAULT-4]).
    case storageLost = 3
    /// The operator fenced it ([FAULT-6]).
    case askedOut = 4
    /// The host left cleanly ([LEAVE-1]).
    case left = 5
    /// The host was known dead already: tombstone, new boot, confirmed ([FAULT-9]).
    case knownDead = 6
    /// The pool formed again without it after a full outage ([JOIN-4]).
    case formedWithout = 7
}

/// The status of one host in a view.
public enum HostStanding: UInt8, BitwiseCopyable, Sendable {
    /// Not in the liveset, and none of its incarnations still needs a death certificate.
    case absent = 0
    /// The host is in the liveset.
    case member = 1
    /// Left out by this or an earlier view and not certified dead by that view's proposer.
    case removed = 2
}

/// One row of a view.
public struct ViewEntry: BitwiseCopyable, Hashable, Sendable {
    /// The highest incarnation number of this host that any view admitted.
    public var number: IncarnationNumber
    /// The status of that incarnation.
    public var standing: HostStanding
    /// Why the host was left out; set while `standing` is `removed`, and kept afterwards for information.
    public var reason: RemovalReason?
    /// The epoch of the view that left it out; meaningful with `reason`.
    public var removedIn: Epoch
    /// No host of the pool has this row ([CONF-1]).
    public var isVacant = false

    /// Whether the row is vacant only because a recovery goes on without its host ([RECOVER-2]).
    public var isLeftOut: Bool { isVacant && reason == .formedWithout }
    /// The entry's incarnation may run guests without a watchdog, so no time proves it dead ([LEAVE-4]).
    public var isUnguarded = false
    /// The entry's incarnation closes a gate when its lease ends, and may get a lease again afterwards
    /// ([GATE-1]).
    public var isGated = false

    /// Creates the row from its fields.
    public init(number: IncarnationNumber, standing: HostStanding, reason: RemovalReason?, removedIn: Epoch) {
        self.number = number
        self.standing = standing
        self.reason = reason
        self.removedIn = removedIn
    }

    /// The row of a host that was never admitted.
    public static let none = ViewEntry(number: .none, standing: .absent, reason: nil, removedIn: .zero)
}

/// One link of the chain on which all hosts agree: who is alive, and who leads (section 4).
///
/// A row never holds both a member and a removed incarnation, nor two removed ones. A higher number is
/// admitted only after the lower one is certified dead ([DEAD-3]).
public struct View: BitwiseCopyable, Equatable, Sendable {
    /// The position in the chain.
    public var epoch: Epoch
    /// What the pool does.
    public var state: PoolState
    /// The id of the pool configuration in force ([CONF-1]); 0 if each host has its own file.
    public var configuration: UInt32
    /// The protocol feature level that every member supports.
    public var featureLevel: UInt16
    /// Who restarts VMs; nil in view 0.
    public var master: HostIndex?
    /// The host that may use a longer watchdog timeout W, because its daemon is being restarted
    /// ([RESTART-1]).
    public var restarting: HostIndex?
    /// One row for each host of the table.
    public var entries: PerHost<ViewEntry>

    /// An empty view at `epoch`.
    public init(epoch: Epoch, state: PoolState) {
        self.epoch = epoch
        self.state = state
        configuration = 0
        featureLevel = 1
        master = nil
        entries = PerHost(repeating: .none)
    }

    /// The view that *format* writes: no members, waiting to be enabled.
    public static let zero = View(epoch: .zero, state: .enabling)

    /// The members.
    public var members: HostSet { entries.hosts { $0.standing == .member } }
    /// The hosts left out and not certified dead by the proposer.
    public var removed: HostSet { entries.hosts { $0.standing == .removed } }

    /// The feature level in the low byte, and the restarting host's row plus one in the high byte.
    ///
    /// A program without [RESTART-1] reads a restart mark as a feature level that it does not support.
    public var levelAndMark: UInt16 {
        get { featureLevel | UInt16(restarting.map { $0.row + 1 } ?? 0) << 8 }
        set {
            let mark = Int(newValue >> 8)
            restarting = (1...HostIndex.limit).contains(mark) ? HostIndex(mark - 1) : nil
            featureLevel = restarting == nil ? newValue : newValue & 0xFF
        }
    }

    /// The rows that no host of the pool has.
    public var vacant: HostSet { entries.hosts { $0.isVacant } }

    /// The first view of a pool whose configuration is on the statefile: disabled, and without members.
    public static func first(configuration: UInt32, vacant: HostSet) -> View {
        var view = View(epoch: Epoch.zero.next, state: .disabled)
        view.configuration = configuration
        for host in vacant { view.entries[host].isVacant = true }
        return view
    }

    /// Whether this incarnation number of `host` is a member.
    @inline(__always)
    public func includes(_ host: HostIndex, _ number: IncarnationNumber) -> Bool {
        let entry = entries[host]
        return entry.standing == .member && entry.number == number
    }
}
