import FoundationEssentials
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("Requests between versions")
struct RequestCodingTests {
    private func read(_ text: String) throws -> AnyRequest {
        try JSONDecoder().decode(AnyRequest.self, from: Data(text.utf8))
    }

    private func text(_ request: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return String(decoding: try encoder.encode(request), as: UTF8.self)
    }

    @Test(
        "a request of version 1.0.0 is read, and written back byte for byte",
        arguments: [
            #"{"start":{"host":1,"name":"db"}}"#, #"{"stop":{"isForced":true,"name":"db"}}"#,
            #"{"remove":{"name":"db"}}"#, #"{"move":{"name":"db"}}"#,
            #"{"set":{"_0":{"settings":{"order":"1"},"target":"db"}}}"#,
            #"{"pool":{"change":{"settings":{}}}}"#,
            #"{"maintenance":{"_0":{"endingBoot":"b","host":2,"ignoresCeph":true,"isOn":true,"movesBack":false}}}"#,
            #"{"restore":{"_0":{"vms":[]}}}"#, #"{"task":{"_0":{"audit":{}}}}"#,
            #"{"task":{"_0":{"trial":{"_0":{"address":"a"}}}}}"#,
            #"{"task":{"_0":{"standIn":{"uuid":"u"}}}}"#,
            #"{"task":{"_0":{"protection":{"_0":{"host":"lab1","uuids":["u"]}}}}}"#,
        ]
    )
    func version1(_ stored: String) throws {
        let request = try read(stored)
        #expect(request.isReadByVersion1)
        #expect(try text(request) == stored)
    }

    @Test(
        "what version 1.0.0 hid in another request is refused, and not taken for that one",
        arguments: [
            #"{"maintenance":{"_0":{"confirmsOff":true,"host":2,"isOn":true,"movesBack":false}}}"#,
            #"{"set":{"_0":{"cancelsMove":true,"settings":{},"target":"db"}}}"#, #"{"start":{"vm":"db"}}"#,
            "{}", "7",
        ]
    )
    func retired(_ stored: String) throws { #expect(try read(stored).body is UnknownRequest) }

    @Test("a sequence keeps its steps")
    func sequence() throws {
        let request = AnyRequest(
            SequenceRequest(verifying: "lab2", row: 1, levels: [1, 2], tester: "lab1", token: "t")
        )
        #expect(try read(text(request)) == request && !request.isReadByVersion1)
    }

    @Test("reports and records have the marks without which version 1.0.0 would write its older format")
    func marks() throws {
        #expect(try text(AgentReport(host: 0, boot: "b")).contains(#""readsLogs":true"#))
        #expect(
            try text(PoolRecord(version: .zero, master: 0, masterNumber: 1)).contains(#""isLogged":true"#)
        )
    }
}
