import Control
import DaemonAPI
import Testing

/// The daemon uses one coding and its clients another, so both must agree.
@Suite struct WireCodingTests {
    private struct Sample: Codable, Equatable {
        enum Choice: Codable, Equatable { case plain, with(Int, name: String) }
        struct Empty: Codable, Equatable {}

        var text = "a \"b\" \\ / \n \t \u{1} é 😀"
        var limits = [Int64.min, -1, 0, .max]
        var unsigned = [UInt64(Int64.max), .max]
        var reals = [0.25, 3, -1e-7]
        var gaps: [UInt8?] = [1, nil, 3]
        var absent: Bool?
        var byNumber = [7: true, 12: false]
        var choices = [Choice.plain, .with(2, name: "x")]
        var empty = [Empty()]
        var none: [String] = []
    }

    private static let codings: [any WireCoding] = [SmallCoding(), FoundationCoding()]

    @Test(arguments: codings, codings)
    func eachReadsWhatEitherWrote(writer: any WireCoding, reader: any WireCoding) throws {
        #expect(try reader.decode(Sample.self, from: writer.encode(Sample()), formerKeys: false) == Sample())
        var status = StatusReport()
        status.hosts = [HostReport()]
        #expect(try reader.decode(StatusReport.self, from: writer.encode(status), formerKeys: true) == status)
    }

    @Test func bothWriteTheSameBytes() throws {
        #expect(try SmallCoding().encode(Sample()) == FoundationCoding().encode(Sample()))
    }

    @Test(
        arguments: codings,
        ["[256]", "[-1]", "[1.5]", "[\"1\"]", "[true]", "[null]", "[1] 2", "[1]\0x", "[1", "{}"]
    )
    func whatDoesNotFitIsRefused(coding: any WireCoding, text: String) {
        #expect(throws: DecodingError.self) {
            try coding.decode([UInt8].self, from: Array(text.utf8), formerKeys: false)
        }
    }

    private struct Renamed: Decodable {
        struct Network: Decodable { var pingTarget: Int }
        struct Plan: Decodable { var witness: Int }
        var networks: [Network]
        var plans: [Plan]
        var vms: [String: Int]
    }

    @Test(arguments: codings)
    func formerKeysAreTranslatedButNamesAreNot(coding: any WireCoding) throws {
        let text = #"{"networks":[{"witness":1}],"plans":[{"witness":3}],"machines":{"machine":4}}"#
        let found = try coding.decode(Renamed.self, from: Array(text.utf8), formerKeys: true)
        #expect(
            found.networks[0].pingTarget == 1 && found.plans[0].witness == 3 && found.vms == ["machine": 4]
        )
    }
}
