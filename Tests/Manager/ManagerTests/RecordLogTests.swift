import FoundationEssentials
import ManagerAPI
import PoolModel
import RecordStorage
import RuntimeFakes
import StatefileLayout
import Testing

@testable import ManagerCore
@testable import ManagerRuntime

@Suite("Record areas as a snapshot and a log")
struct RecordLogTests {
    @Test("after failed and late writes, a reader finds the last write that has landed", arguments: 1...3)
    func failures(seed: Int) throws {
        let bench = try AreaBench(mebibytes: 2, hosts: 4)
        var pool = SamplePool(vms: 40, seed: UInt64(seed))
        var (writer, possible) = (bench.areas(of: 0), [RecordPayload]())
        let reader = bench.areas(of: 1)
        for step in 0..<120 {
            pool.change()
            let payload = pool.payload()
            bench.writesUntilFailure = step > 0 && pool.below(3) == 0 ? pool.below(2) : nil
            possible = ((try? writer.write(payload)) == nil ? possible : []) + [payload]
            while !bench.late.isEmpty, pool.below(3) == 0 {
                var write = bench.late.remove(at: pool.below(bench.late.count))
                if pool.below(3) == 0 { write.bytes[70] ^= 1 }
                bench.land(write.bytes, at: write.offset)
            }
            if bench.late.isEmpty, pool.below(12) == 0 { writer = bench.areas(of: 0) }
            guard pool.below(2) == 0 else { continue }
            let read =
                step % 10 == 0 ? try bench.found : try reader.read(ReadingScope(), rowCount: 2)[0].payload
            let index = possible.firstIndex { $0 == read }
            possible.removeFirst(try #require(index, "step \(step)"))
        }
    }

    @Test("a reader whom the writer overtakes gets one whole write, and no damage")
    func overtaken() throws {
        let bench = try AreaBench(mebibytes: 2, hosts: 4)
        var pool = SamplePool(vms: 120)
        let writer = bench.areas(of: 0)
        var written = [pool.payload()]
        _ = try writer.write(written[0])
        for first in 0..<20 {
            var count = 0
            written.removeFirst(written.count - 1)
            bench.beforeRead = {
                count += 1
                for _ in 0..<(count == first + 1 ? 3 : 0) {
                    for vm in pool.record.vms { pool.restart(vm.name) }
                    written.append(pool.payload())
                    _ = try? writer.write(written[written.count - 1])
                }
            }
            let found = try bench.found
            let isWhole = written.contains { $0 == found }
            #expect(isWhole, "at request \(first)")
        }
    }

    @Test("damage to a segment is found by its owner, and a reader takes the record from another area")
    func damage() throws {
        let bench = try AreaBench(mebibytes: 2, hosts: 4)
        var pool = SamplePool(vms: 100)
        var older = pool.payload()
        older.report.host = 1
        let (writer, newer) = (bench.areas(of: 0), pool.payload())
        _ = try (bench.areas(of: 1).write(older), writer.write(newer))
        bench.pages[bench.codec.geometry.poolArea.lowerBound + 4096]?[9] ^= 1
        let areas = try bench.areas(of: 2).read(ReadingScope(), rowCount: 3)
        #expect(areas[0] != .blank && areas[0].payload == nil && areas[1].payload == older)
        #expect(try writer.read(ReadingScope(rows: [], checksOwnArea: true), rowCount: 3)[0].payload == nil)
        _ = try writer.write(newer)
        #expect(try bench.found == newer)
    }

    @Test("a host whose old record leaves no room for the newest gives the old one up; a master does not")
    func catchingUp() throws {
        let bench = try AreaBench(mebibytes: 1, hosts: 4)
        var (old, new) = (SamplePool(vms: 620), SamplePool(vms: 620, seed: 2))
        new.record.version.epoch += 1
        let (writer, payload) = (bench.areas(of: 0), new.payload())
        _ = try writer.write(old.payload())
        #expect(throws: RecordError.self) { try writer.write(payload) }
        #expect(try bench.found?.master == old.record)
        _ = try bench.areas(of: 1).write(
            RecordPayload(report: ManagerReport(host: 1, boot: "b"), master: new.record)
        )
        _ = try writer.read(ReadingScope(), rowCount: 2)
        _ = try writer.write(payload)
        #expect(try bench.found == payload)
    }

    @Test("a large request makes way for its own effect, and a write that cannot fit writes nothing")
    func largeRequest() throws {
        let bench = try AreaBench(mebibytes: 1, hosts: 4)
        var pool = SamplePool(vms: 3)
        let (writer, noise) = (bench.areas(of: 0), (0..<11_000).map { _ in "\(pool.chance.next())" }.joined())
        pool.report.requests = [HostRequest(id: "1", by: "", kind: RemoveRequest(name: noise))]
        _ = try writer.write(pool.payload())
        pool.record.redefine(pool.record.vms[0].name, NewDefinition(text: noise, basedOn: nil))
        _ = try writer.write(pool.payload())
        #expect(try bench.found?.master?.version == pool.record.version)
        pool.record.redefine(
            pool.record.vms[1].name,
            NewDefinition(text: String(noise.reversed()), basedOn: nil)
        )
        for _ in 0..<2 {
            bench.writtenBytes = 0
            #expect(throws: RecordError.self) { try writer.write(pool.payload()) }
        }
        #expect(bench.writtenBytes == 0)
    }

    @Test("a report of another host, or a record with a row that the pool lacks, is damage")
    func foreignContent() throws {
        let bench = try AreaBench(mebibytes: 2, hosts: 2)
        _ = try bench.areas(of: 0).write(
            RecordPayload(report: ManagerReport(host: 1, boot: "b"), master: nil)
        )
        #expect(try bench.areas(of: 1).read(ReadingScope(), rowCount: 2)[0].payload == nil)
        #expect(throws: RecordError.self) { try SamplePool(vms: 20, hosts: 4).record.check(hostCount: 2) }
    }

    @Test("a head has the bytes of docs/internals/formats.md, and names no page outside its area")
    func head() {
        let segment = RecordHead.Segment(digest: 0x0201, byteCount: 9000, pages: [4, 5, 1])
        let head = RecordHead(
            recordSequence: 7,
            logs: [
                .init(segments: [], tail: [0xAA]), .init(segments: [segment], tail: []),
                .init(segments: [], tail: []),
            ]
        )
        let digest: [UInt8] = [1, 2] + repeatElement(0, count: 14)
        let bytes: [UInt8] = [6, 7, 0, 1, 0xAA, 1] + digest + [0xA8, 0x46, 2, 4, 2, 1, 1, 0, 0, 0]
        #expect(head.bytes == bytes)
        #expect(RecordHead(bytes, pageCount: 6) == head && RecordHead(bytes, pageCount: 5) == nil)
        #expect(RecordHead(bytes.dropLast(), pageCount: 6) == nil)
    }

    @Test("a host's own copy grows by its changes, and outlives a torn last line")
    func localCopy() throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "holdfast-\(UUID())")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        func open() throws -> LocalCopyFile {
            try LocalCopyFile(directory: directory.path, hostIdentity: "k") { Issue.record("\($0)") }
        }
        var (pool, records) = (SamplePool(vms: 30), [PoolRecord]())
        let file = try open()
        for _ in 0..<4 {
            pool.restart(pool.record.vms[0].name)
            records.append(pool.record)
            file.save(LocalCopy(boot: "b", hosts: ["lab1"], own: 0, record: pool.record))
            file.flush()
        }
        let path = directory.appending(path: "record.json")
        let bytes = try Data(contentsOf: path)
        #expect(bytes.split(separator: 0x0A).map { $0.count < 3000 } == [false, true, true, true])
        #expect(try open().inherited?.record == records[3])
        try bytes.dropLast(20).write(to: path)
        #expect(try open().inherited?.record == records[2])
    }
}
