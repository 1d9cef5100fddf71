import DaemonAPI
import ManagerAPI
import ManagerCore
import Testing

@testable import ManagerRuntime

@Suite("The pool record keeps its format")
struct RecordFormatTests {
    /// A record area in format 1, with a VM that has the name of a key.
    private static let stored = """
        {"format":1,"master":{"answers":[{"id":"a","isAccepted":false,"isUnknownMachine":true,"text":""}],\
        "definitions":{},"ledger":{"count":0,"entries":[]},"machines":[{"bond":"usb","claims":[{"cause":"host-lost",\
        "host":0,"intent":{"epoch":3,"number":4},"isRunning":true,"issued":{"epoch":3,"sequence":2},"masterNumber":1,\
        "number":1,"proofs":[{"boundMilliseconds":0,"by":"lab1","clause":"tombstone","evidenceFromNanoseconds":0,\
        "host":1,"hostName":"lab2","issuedAtNanoseconds":0,"number":1,"removedIn":3}],"wallSeconds":0}],\
        "definitionHash":"","failures":0,"isStopForced":false,"isWantedOn":true,"memoryMiB":1,"name":"machine",\
        "note":"","order":0,"priority":"restart","startDelaySeconds":0,"wantedSince":{"epoch":2,"sequence":2}}],\
        "master":0,"masterNumber":1,"nextIntent":5,"settings":{"longestWaitSeconds":300,"parallelStarts":16,\
        "stableRunSeconds":60,"stopGraceSeconds":60},"version":{"epoch":3,"sequence":3}},"report":{"beat":1,"boot":"b",\
        "epoch":3,"host":0,"number":1,"requests":[],"results":[{"intent":{"epoch":2,"number":1},"machine":"machine",\
        "outcome":"handed-over","ranSeconds":1,"text":""}],"running":[],"seen":{"epoch":3,"sequence":3},"totalMiB":1,\
        "waiting":{"machine":"x"}}}
        """

    @Test("the pool record is read and written in format 1, byte for byte")
    func record() throws {
        let payload = try RecordPayload(decoding: Array(Self.stored.utf8), of: 0, hostCount: 2)
        #expect(payload.master?.vm("machine")?.startOrders.first?.proofs.first?.host == "lab2")
        #expect(payload.report.waiting == ["machine": "x"])
        #expect(String(decoding: try payload.encoded(), as: UTF8.self) == Self.stored)
    }

    @Test("a key that format 1 uses for something else is read back")
    func claims() throws {
        var payload = try RecordPayload(decoding: Array(Self.stored.utf8), of: 0, hostCount: 2)
        var needs = GuestNeeds()
        needs.claims = ["the console port 5901"]
        payload.report.hypervisor = HypervisorReport()
        payload.report.hypervisor?.edits = [NewDefinition(text: "", basedOn: nil, needs: needs)]
        #expect(try RecordPayload(decoding: payload.encoded(), of: 0, hostCount: 2) == payload)
    }

    @Test("a block from before liblz4 is read, and only with its exact size")
    func block() {
        let block: [UInt8] = [
            143, 123, 34, 118, 109, 34, 58, 49, 125, 8, 0, 255, 33, 80, 109, 34, 58, 49, 125,
        ]
        let plain = Array(String(repeating: #"{"vm":1}"#, count: 40).utf8)
        #expect(LZ4Block.decompress(block, byteCount: plain.count) == plain)
        for wrong in [0, plain.count - 1, plain.count + 1] {
            #expect(LZ4Block.decompress(block, byteCount: wrong) == nil)
        }
    }

    @Test("a payload that would grow beyond 64 MiB is refused")
    func oversized() {
        // One zero, repeated until there are 65 MiB. The block is valid.
        let repeats = (65 << 20) - 6 - 19
        let length = [UInt8](repeating: 255, count: repeats / 255) + [UInt8(repeats % 255)]
        let bytes = [4, 0, 0, 0x10, 4, 0x1F, 0, 1, 0] + length + [0x50, 0, 0, 0, 0, 0]
        #expect(LZ4Block.decompress(Array(bytes[5...]), byteCount: 65 << 20) != nil)
        #expect(throws: RecordError.malformed("its compressed data is damaged")) {
            try RecordPayload(decoding: bytes, of: 0, hostCount: 2)
        }
    }
}
