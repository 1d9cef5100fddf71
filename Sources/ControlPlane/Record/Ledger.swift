/// What a line of the restart ledger tells of.
public enum LedgerKind: String, Codable, Sendable {
    /// A host was ordered to start the VM.
    case ordered
    /// Its host reported it running: only now a restart is done.
    case running
    /// The host that ran it, or was to start it, is certified dead.
    case hostLost = "host-lost"
    /// It ended by itself.
    case ended
    /// Its start failed.
    case failed
    /// An order of an earlier epoch lapsed.
    case lapsed
    /// It was stopped on request.
    case stopped
    /// A host runs it although the record did not know.
    case found
    /// It is not protected and stays off after the loss of its host.
    case leftOff = "left-off"
    /// It is to move to another host.
    case moving
    /// Its old host has handed it over.
    case moved
    /// It was not moved, or not yet.
    case moveFailed = "move-failed"
    /// Somebody saved its memory, or sent it to another host past the pool; it stays off until it runs again.
    case saved
    /// An operator registered, changed, started, stopped or removed it.
    case request
}

/// One line of the restart ledger.
public struct LedgerEntry: Codable, Hashable, Sendable {
    /// Counts the lines ever written, so that a reader sees gaps.
    public var number: UInt64
    /// When, in seconds since 1970.
    public var wallSeconds: Int64
    /// The VM.
    public var vm: String
    /// What happened.
    public var kind: LedgerKind
    /// The host that it is about.
    public var host: Int?
    /// The order that it is about.
    public var orderID: StartOrderID?
    /// The certificates behind it.
    public var proofs: [CertificateReport]
    /// In words.
    public var text: String
}

/// The restart ledger: the newest lines of what was decided and why, carried from master to master.
///
/// Beyond the newest of the pool it keeps the newest of each kind for each VM: a host that is lost with
/// many VMs would else push out what explains the first of them before anybody reads it.
public struct Ledger: Codable, Hashable, Sendable {
    /// The newest lines, which are kept whatever they tell.
    public static let newestCount = 64
    /// The most lines kept; the oldest go first.
    public static let limit = 512
    /// The lines, oldest first.
    public private(set) var entries: [LedgerEntry] = []
    /// How many lines were ever written.
    public private(set) var count: UInt64 = 0

    /// An empty ledger.
    public init() {}

    /// Adds a line.
    mutating func add(
        _ kind: LedgerKind,
        vm: String,
        host: Int?,
        orderID: StartOrderID? = nil,
        proofs: [CertificateReport] = [],
        text: String,
        wallSeconds: Int64
    ) {
        count += 1
        entries.append(
            LedgerEntry(
                number: count,
                wallSeconds: wallSeconds,
                vm: vm,
                kind: kind,
                host: host,
                orderID: orderID,
                proofs: proofs,
                text: text
            )
        )
        dropSuperseded()
        shorten(to: Ledger.limit)
    }

    /// Drops older lines that a newer one of the same kind about the same VM stands for.
    private mutating func dropSuperseded() {
        guard entries.count > Ledger.newestCount else { return }
        struct Topic: Hashable {
            let vm: String
            let kind: LedgerKind
        }
        var told: Set<Topic> = []
        var kept: [LedgerEntry] = []
        for (age, entry) in entries.reversed().enumerated() {
            let isNewest = told.insert(Topic(vm: entry.vm, kind: entry.kind)).inserted
            if isNewest || age < Ledger.newestCount { kept.append(entry) }
        }
        entries = kept.reversed()
    }

    /// Drops the oldest lines until at most `limit` are left.
    mutating func shorten(to limit: Int) {
        if entries.count > limit { entries.removeFirst(entries.count - limit) }
    }
}
