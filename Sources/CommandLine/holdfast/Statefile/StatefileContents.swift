import PoolModel
import Statefile
import StatefileLayout

/// The contents of a statefile with host names, for text and JSON output.
struct StatefileContents: Codable {
    let path: String
    let byteCount: Int
    let usedBytes: Int
    let blockBytes: Int
    let isDirect: Bool
    let generation: String
    let hosts: [String]
    let timing: String
    let largestDSeconds: Double
    let majorityLeaseSeconds: Double
    let createdAtUnixSeconds: Int64
    let slots: [SlotContent]
    let ballots: [BallotContent]
    let poolRecords: [PoolRecordContent]
    /// The newest decided view of any ballot block.
    let view: ViewContent?

    init(path: String, dump: StatefileDump) {
        let header = dump.header
        self.path = path
        byteCount = header.geometry.deviceBytes
        usedBytes = header.geometry.usedBytes
        blockBytes = header.geometry.blockBytes
        isDirect = dump.isDirect
        generation = header.generation.uuid
        hosts = header.hostNames.filter { !$0.isEmpty }
        let names = header.hostNames.indices.map(header.name)
        // A row that no host has ever had says nothing.
        let unused = Set(dump.slots.filter { $0.slot?.phase == .empty }.map(\.name)).subtracting(hosts)
        timing = StatefileContents.words(header.timing)
        largestDSeconds = header.largestD.inSeconds
        majorityLeaseSeconds = header.majorityLease.inSeconds
        createdAtUnixSeconds = header.createdAtUnixSeconds
        slots = dump.slots.filter { !unused.contains($0.name) }.map { SlotContent($0, names: names) }
        ballots = dump.ballots.filter { !unused.contains($0.name) }.map { BallotContent($0, names: names) }
        poolRecords = dump.poolRecords.filter { !unused.contains($0.name) }.map { PoolRecordContent($0) }
        view = ballots.compactMap(\.decided).max { $0.epoch < $1.epoch }
    }

    private static func words(_ choice: TimingChoice) -> String {
        switch choice {
        case .conservative: "conservative"
        case .standard: "default"
        case .fast: "fast"
        case .storageStallTolerance(let stall): "storage-stall-tolerance \(stall)"
        case .xapi(let timeout): "XAPI timeout \(timeout)"
        }
    }
}

/// One copy of a host's pool record.
struct PoolRecordContent: Codable {
    let host: String
    let copy: Int
    /// `valid`, or why it cannot be used.
    let verdict: String
    let epoch: UInt64?
    let sequence: UInt64?
    let payloadBytes: Int?

    init(_ entry: StatefileDump.PoolEntry) {
        host = entry.name
        copy = entry.copy
        verdict = RejectionWords.of(entry.rejection)
        epoch = entry.heading?.epoch.rawValue
        sequence = entry.heading?.sequence
        payloadBytes = entry.heading?.payloadBytes
    }
}

/// Names the result of validating a record.
enum RejectionWords {
    static func of(_ cause: RecordRejection?) -> String {
        switch cause {
        case nil: "valid"
        case .blank: "blank"
        case .wrongMagic: "wrong-magic"
        case .wrongLength: "wrong-length"
        case .wrongChecksum: "wrong-checksum"
        case .wrongPadding: "wrong-padding"
        case .newerFormat: "newer-format"
        case .otherGeneration: "other-generation"
        case .wrongCode: "wrong-code"
        case .wrongOwner: "wrong-owner"
        case .wrongContent: "wrong-content"
        }
    }
}
