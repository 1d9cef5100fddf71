import PoolModel

/// A pool's state apart from its engines: hosts, disk, network and oracle data.
struct ExploredPoolState: Sendable {
    // The present
    var step = 0
    var moment = TimeSpan.zero

    var hosts: [ExploredHost]

    // The disk
    var slots: [SlotReading]
    /// `ballotSubBlocks` records per row.
    var subBlocks: [BallotRecord]
    /// The newest of each row's sub-blocks.
    var ballots: [BallotReading]
    var lateWrites: [LateWrite] = []

    // The network
    var mails: [Mail] = []
    /// One bit per direction.
    var cutLinks: UInt64 = 0
    var slowLinks: UInt64 = 0

    // What the oracles remember
    /// The view that was adopted, sent or decided in each epoch.
    var views: [View] = []
    /// The newest view that is on the disk as decided.
    var published = Epoch.zero
    /// The hosts that stopped, by whatever cause.
    var stopped = HostSet()

    /// A freshly formatted statefile, and hosts without power.
    init(hostCount: Int) {
        let rows = (0..<hostCount).map { HostIndex($0) }
        hosts = rows.map { ExploredHost(row: $0) }
        slots = rows.map { SlotReading(verdict: .valid, fingerprint: 0, slot: Slot(emptyFor: $0)) }
        let copies = StatefileShape.ballotSubBlocks
        subBlocks = rows.flatMap { Array(repeating: BallotRecord(formattedFor: $0), count: copies) }
        ballots = rows.map {
            BallotReading(
                validCount: UInt8(copies),
                newestSubBlock: 0,
                newest: BallotRecord(formattedFor: $0)
            )
        }
    }

    /// What every clock reads.
    var now: MonotonicInstant { PoolTimes.instant(step: step, moment) }

    /// The bit of one direction.
    static func link(_ from: HostIndex, _ to: HostIndex) -> UInt64 { 1 << UInt64(from.row * 8 + to.row) }

    /// Whether what `from` sends does not reach `to`.
    func isCut(_ from: HostIndex, _ to: HostIndex) -> Bool {
        cutLinks & ExploredPoolState.link(from, to) != 0 || hosts[from.row].cableIsOut
            || hosts[to.row].cableIsOut
    }
}

extension ExploredPoolState {
    /// Encodes the state, except the time and `ballots`.
    ///
    /// Hashes are relative to the time, and `ballots` follows from `subBlocks`.
    func encode(into coder: inout StateCoder) {
        for host in hosts { coder.encode(host) }
        for slot in slots { coder.encode(slot) }
        for record in subBlocks { coder.encode(record) }
        coder.encode(UInt64(lateWrites.count))
        for write in lateWrites { coder.encode(write) }
        coder.encode(UInt64(mails.count))
        for mail in mails { coder.encode(mail) }
        coder.encode(cutLinks)
        coder.encode(slowLinks)
        for view in views { coder.encode(view) }
        coder.encode(published)
        coder.encode(stopped)
    }
}
