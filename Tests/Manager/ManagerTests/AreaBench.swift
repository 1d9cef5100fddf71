import ManagerAPI
import PoolModel
import RecordStorage
import RuntimeFakes
import StatefileLayout
import Testing

@testable import ManagerCore
@testable import ManagerRuntime

/// Record areas in memory, with the real JSON and compression.
final class AreaBench: RecordDevice {
    let codec: StatefileCodec
    var pages: [Int: [UInt8]] = [:]
    var (readBytes, writtenBytes) = (0, 0)
    /// After this many requests, one write fails and is held in `late`.
    var writesUntilFailure: Int?
    var late: [(bytes: [UInt8], offset: Int)] = []
    var beforeRead: (() -> Void)?

    init(mebibytes: Int, hosts: Int = 64) throws {
        let geometry = try StatefileGeometry(
            deviceBytes: mebibytes << 20,
            hostCount: hosts,
            blockBytes: 4096,
            hasConfiguration: true
        )
        codec = StatefileCodec(geometry: geometry, generation: PoolGeneration(1))
    }

    func areas(of row: Int) -> RecordAreas<SumAuthenticator> {
        RecordAreas(
            codec: codec,
            own: row,
            device: self,
            coding: LibraryCoding(),
            authenticator: SumAuthenticator(key: 1),
            wallSeconds: 0
        )
    }

    /// What a manager that starts now finds in the first area.
    var found: RecordPayload? { get throws { try areas(of: 2).read(ReadingScope(), rowCount: 3)[0].payload } }

    func read(_ place: Range<Int>) -> [UInt8] {
        if let hook = beforeRead.take() {
            hook()
            beforeRead = hook
        }
        readBytes += place.count
        return stride(from: place.lowerBound, to: place.upperBound, by: 4096).reduce(into: []) {
            $0 += pages[$1] ?? Array(repeating: 0, count: 4096)
        }
    }

    func write(_ bytes: [UInt8], at offset: Int) throws(RecordError) {
        #expect(offset % 4096 == 0 && bytes.count % 4096 == 0)
        writesUntilFailure? -= 1
        guard writesUntilFailure != -1 else {
            late.append((bytes, offset))
            throw .device("no answer")
        }
        writtenBytes += bytes.count
        land(bytes, at: offset)
    }

    func land(_ bytes: [UInt8], at offset: Int) {
        for start in stride(from: 0, to: bytes.count, by: 4096) {
            pages[offset + start] = Array(bytes[start..<start + 4096])
        }
    }

    func unsettledPlaces() -> [Range<Int>] { late.map { $0.offset..<$0.offset + $0.bytes.count } }
}

extension AreaContent {
    var payload: RecordPayload? { if case .payload(_, let payload) = self { payload } else { nil } }
}
