package import LivesetEngine

/// What one host tells the others about changes; the statefile has one note for each row.
///
/// Everything in it refers to a configuration or a request by its random id. So a stale note does no harm.
package struct ChangeNote: Codable, Equatable, Sendable {
    /// The epoch of the decided configuration that this host has put on the statefile.
    package var epoch = 0
    /// The id of the configuration that this host proposes.
    package var offer: UInt32?
    /// This host's answer to each proposal: empty if the host has stored the proposal and can use it, else
    /// the reason.
    package var answers: [UInt32: String] = [:]
    /// The proposals in `answers` whose `ChangeRefusal` is temporary.
    package var temporary: Set<UInt32>?
    /// Why requests to join were refused, by ticket.
    package var refusals: [String: String] = [:]
    /// In a vacant row: the request of a host that wants to join.
    package var join: ChangeRequest?
    /// The token's signature of `join`, in hex digits.
    package var signature: String?
    /// Counts the writes of `join`; only a request that is being repeated is taken.
    package var beat = 0

    package init() {}
}

/// A note as it was read.
package struct FoundNote: Sendable {
    package var note: ChangeNote
    /// Whether the note is signed with one of the reader's keys; if not, only its epoch is used, as a hint.
    package var isAuthentic: Bool

    package init(_ note: ChangeNote, isAuthentic: Bool) {
        (self.note, self.isAuthentic) = (note, isAuthentic)
    }
}

/// What a host finds when it reads another host's copy of a configuration.
package enum Fetched: Sendable {
    case found(PoolConfiguration)
    /// A trusted host has signed the copy, and has not sealed it to the reader.
    case excluded(epoch: Int)
    /// The copy cannot be read now.
    case nothing
}

/// Whether a host can use a proposed configuration.
package enum Examination: Equatable, Sendable {
    /// The host is still testing its heartbeat paths.
    case pending
    case fit
    case unfit(ChangeRefusal)
}

/// The surroundings of a `ChangeLoop`.
///
/// Calls that reach the statefile may block until their deadline.
package protocol ChangePort: AnyObject {
    /// The engine's newest status; nil before the first.
    func status() -> EngineStatus?
    /// Passes a request to the engine; false if its inbox is full.
    func request(_ request: OperatorRequest) -> Bool
    /// Seconds since 1970.
    var wallSeconds: Int64 { get }
    /// A random id other than 0.
    func newID() -> UInt32
    /// A new pool key.
    func newKey() -> String
    func log(_ text: String)

    /// Reads the notes of the first `rowCount` rows; nil if the statefile cannot be read.
    func readNotes(rowCount: Int) -> [Int: FoundNote]?
    /// Writes this host's note.
    func write(_ note: ChangeNote)
    /// Writes this host's copy of a configuration; throws if that fails.
    func publish(_ configuration: PoolConfiguration, isDecided: Bool) throws(ChangeRefusal)
    /// Reads a host's copy. A proposed one must be signed with one of this host's keys.
    func fetch(row: Int, isDecided: Bool) -> Fetched
    /// The digests of all valid records that are not signed with the current key; nil if a read fails.
    func recordsUnderOtherKeys() -> [String]?
    /// Makes the other hosts read the notes.
    func knock()
    /// Whether somebody has knocked here since the last call.
    func consumeKnock() -> Bool

    /// Stores a proposed configuration on this host's disk and tests it; repeat the call until there is a
    /// result.
    func examine(_ configuration: PoolConfiguration, members: [String]) -> Examination
    /// Ends the tests of all proposals but these.
    func endExaminations(except ids: Set<UInt32>)
    /// A configuration that `examine` has stored, in this run or an earlier one.
    func stored(_ id: UInt32) -> PoolConfiguration?
    /// Uses a decided configuration's hosts, addresses and keys, and records it for the next run.
    ///
    /// It returns whether all of it is in force now. If not, the daemon has to restart.
    func apply(_ configuration: PoolConfiguration) throws(ChangeRefusal) -> Bool
    /// Whether a daemon that restarts now would wait for a portal of the statefile that is down.
    var isPortalDown: Bool { get }
    /// Asks for a graceful restart of the daemon.
    func restart()
    /// Ends this run, because the host is no longer in the pool.
    func retire()
}

extension [Int: FoundNote] {
    /// The newest decided configuration after `epoch` that the notes point to.
    package func newest(after epoch: Int, fetch: (Int) -> Fetched) -> Fetched {
        for (row, found) in sorted(by: { ($1.value.note.epoch, $0.key) < ($0.value.note.epoch, $1.key) })
        where found.note.epoch > epoch {
            switch fetch(row) {
            case .found(let configuration) where configuration.epoch > epoch: return .found(configuration)
            case .excluded(let newer) where newer > epoch: return .excluded(epoch: newer)
            case .found, .excluded, .nothing: continue
            }
        }
        return .nothing
    }
}
