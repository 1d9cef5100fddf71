import Control
import Testing

@Suite struct JSONTests {
    private struct Sample: Codable, Equatable {
        var text = "a \"b\" / \n é"
        var limits = [Int64.min, .max]
        var unsigned = UInt64.max
        var byName = ["b": 0.25, "a": 3, "C": 1]
    }

    /// Files and slots hold these bytes, and the slots have little room.
    @Test func theBytesAreSortedShortAndExact() throws {
        let text =
            #"{"byName":{"C":1,"a":3,"b":0.25},"limits":[-9223372036854775808,9223372036854775807],"#
            + #""text":"a \"b\" / \n é","unsigned":18446744073709551615}"#
        #expect(String(decoding: try Sample().jsonBytes(), as: UTF8.self) == text)
        #expect(try Sample(jsonBytes: text.utf8) == Sample())
    }

    @Test(arguments: ["[256]", "[-1]", "[1.5]", "[\"1\"]", "[null]", "[1] 2", "[1]\0x", "[1", "{}"])
    func whatDoesNotFitIsRefused(text: String) {
        #expect(throws: DecodingError.self) { try [UInt8](jsonBytes: text.utf8) }
    }
}
