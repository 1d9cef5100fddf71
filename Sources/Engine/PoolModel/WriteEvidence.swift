/// Where guests can leave writes behind when their processes end.
public struct WriteRoutes: Codable, Hashable, Sendable {
    /// The files and devices that the guests write through the kernel.
    public var paths: Set<String> = []
    /// An emulator writes to a disk through a socket of its own.
    public var usesSockets = false
    /// No such socket leads to a port over which hosts manage each other; false if that is unknown.
    public var avoidsHostPorts = false
    /// An emulator uses io_uring, whose requests do not keep its threads alive.
    public var usesIOUring = false

    /// Whether hosts use this TCP port to manage each other: it is one of SSH, libvirtd or QEMU's migrations.
    public static func isHostPort(_ port: UInt16) -> Bool {
        port == 22 || port == 16509 || port == 16514 || (49152...49215).contains(port)
    }

    /// No routes.
    public init() {}

    /// Adds the routes of another guest.
    public mutating func formUnion(_ other: WriteRoutes) {
        paths.formUnion(other.paths)
        avoidsHostPorts = (avoidsHostPorts || !usesSockets) && (other.avoidsHostPorts || !other.usesSockets)
        usesSockets = usesSockets || other.usesSockets
        usesIOUring = usesIOUring || other.usesIOUring
    }
}

/// Why a write of a guest that has ended may still reach its disk.
public enum LateWriteRisk: Hashable, Sendable, CaseIterable, CustomStringConvertible {
    /// A thread of the emulator is still in the kernel.
    case thread
    /// A disk has not answered since the guest ended.
    case storage
    /// A closed socket holds data; the kernel usually gives it up within two minutes.
    case socket
    /// A disk hung or failed while io_uring may have had a write for it; only a reset ends this.
    case ioUring

    /// The reason, for operators.
    public var description: String {
        switch self {
        case .thread: "a thread of the emulator waits in the kernel"
        case .storage: "a disk does not answer"
        case .socket: "a closed socket still holds data"
        case .ioUring: "a disk with io_uring has failed, and only a reboot of the host discards its writes"
        }
    }
}

/// What a host knows after guests have ended; manager and daemon judge it in the same way ([WRITE-1]).
public struct WriteEvidence: Hashable, Sendable {
    /// No thread of the guests is left.
    public var areThreadsGone = false
    /// Each of the guests' files and devices has since answered a flush and a read, if only with an error.
    public var haveDisksAnswered = false
    /// A disk's answer to the flush or the read was late, or an I/O error.
    public var hadDiskFault = false
    /// No socket that the guests may have left holds data.
    public var areSocketsEmpty = false

    /// Nothing is known.
    public init() {}

    /// Why a write may still reach a disk; nil proves that no write can follow.
    public func risk(on routes: WriteRoutes, _ mutation: Mutation = Mutation()) -> LateWriteRisk? {
        if mutation.writesEndWithProcess { return nil }
        guard areThreadsGone else { return .thread }
        if routes.usesIOUring, hadDiskFault { return .ioUring }
        guard haveDisksAnswered || routes.paths.isEmpty else { return .storage }
        return routes.usesSockets && !areSocketsEmpty ? .socket : nil
    }
}
