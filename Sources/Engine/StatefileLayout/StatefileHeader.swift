public import PoolModel

/// The statefile's description of its pool; only *format* writes it, and a daemon reads it once at start.
public struct StatefileHeader: Equatable, Sendable {
    /// Identity of the pool configuration.
    public let generation: PoolGeneration
    /// The host table: a host's row is its `HostIndex`.
    ///
    /// If the pool configuration is on the statefile, all names are empty until `naming` fills them in.
    public private(set) var hostNames: [String]
    /// The largest certainly-dead time D of the pool; a host with a larger one does not join ([JOIN-1]).
    public private(set) var largestD: TimeSpan
    /// The largest majority lease Tm of the pool, in whole milliseconds; 0 turns [LEASE-Q] off.
    public private(set) var majorityLease: TimeSpan
    /// The timing that the pool's hosts should choose.
    public private(set) var timing: TimingChoice
    /// When the statefile was formatted, in seconds since 1970 by the formatting host's clock; for display
    /// only.
    public let createdAtUnixSeconds: Int64
    /// The layout of the statefile.
    public let geometry: StatefileGeometry

    /// The maximum byte count of UTF-8 in a host name.
    public static let nameLimit = 63

    /// A header for a device laid out as `geometry`; throws when a name cannot be stored.
    public init(
        generation: PoolGeneration,
        hostNames: [String],
        largestD: TimeSpan,
        majorityLease: TimeSpan = .zero,
        timing: TimingChoice,
        createdAtUnixSeconds: Int64,
        geometry: StatefileGeometry
    ) throws(HostTableError) {
        if !geometry.hasConfiguration { try StatefileHeader.check(hostNames) }
        precondition(hostNames.count == geometry.hostCount, "a geometry is made for the hosts of its header")
        self.generation = generation
        self.hostNames = hostNames
        self.largestD = largestD
        self.majorityLease = .milliseconds(majorityLease.inMilliseconds)
        self.timing = timing
        self.createdAtUnixSeconds = createdAtUnixSeconds
        self.geometry = geometry
    }

    /// This header with the hosts and times of the pool configuration; a vacant row has an empty name.
    public func naming(_ names: [String], largestD: TimeSpan, majorityLease: TimeSpan, timing: TimingChoice)
        -> StatefileHeader
    {
        var header = self
        header.hostNames = hostNames.indices.map { $0 < names.count ? names[$0] : "" }
        (header.largestD, header.timing) = (largestD, timing)
        header.majorityLease = majorityLease
        return header
    }

    /// The name of a row's host, for messages; the row's number if it is vacant or its host is unknown.
    public func name(ofRow row: Int) -> String { hostNames[row].isEmpty ? "row-\(row)" : hostNames[row] }

    /// The names of the hosts, for messages.
    public var hostList: String {
        let names = hostNames.filter { !$0.isEmpty }
        return names.isEmpty ? "up to \(hostNames.count) hosts" : names.joined(separator: ", ")
    }

    /// The row of the host with this name.
    public func host(named name: String) -> HostIndex? {
        name.isEmpty ? nil : hostNames.firstIndex(of: name).map { HostIndex($0) }
    }

    /// The codec of this statefile's records.
    public var codec: StatefileCodec { StatefileCodec(geometry: geometry, generation: generation) }

    /// Checks that there are 1 to 64 unique names, each of 1 to 63 printable bytes without spaces.
    public static func check(_ names: [String]) throws(HostTableError) {
        guard (1...HostIndex.limit).contains(names.count) else { throw .unusableCount(names.count) }
        for (row, name) in names.enumerated() {
            guard !name.isEmpty else { throw .emptyName(row: row) }
            guard name.utf8.count <= nameLimit else { throw .longName(name, byteCount: name.utf8.count) }
            guard name.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F }) else { throw .unprintableName(row: row) }
            guard names.firstIndex(of: name) == row else { throw .doubleName(name) }
        }
    }
}

/// Why a list of names is not a valid host table.
public enum HostTableError: Error, Hashable, CustomStringConvertible {
    /// No host, or more than 64.
    case unusableCount(Int)
    /// An empty name.
    case emptyName(row: Int)
    /// A name of more than 63 bytes.
    case longName(String, byteCount: Int)
    /// A name with a space or a control character.
    case unprintableName(row: Int)
    /// Two hosts have the same name.
    case doubleName(String)

    /// The error message, including the remedy.
    public var description: String {
        switch self {
        case .unusableCount(let count):
            "host table: a pool has 1 to \(HostIndex.limit) hosts, not \(count); correct the host list"
        case .emptyName(let row):
            "host table: host number \(row + 1) has an empty name; give it one"
        case .longName(let name, let byteCount):
            "host table: the name '\(name)' has \(byteCount) bytes, and "
                + "\(StatefileHeader.nameLimit) are allowed; shorten it"
        case .unprintableName(let row):
            "host table: the name of host number \(row + 1) holds a space or a control character; remove it"
        case .doubleName(let name):
            "host table: the name '\(name)' is listed twice; every host has its own row; remove one"
        }
    }
}
