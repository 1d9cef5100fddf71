import FoundationEssentials
import ManagerAPI
import Testing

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
        "a request is read, and written back byte for byte",
        arguments: [
            #"{"start":{"host":1,"name":"db"}}"#, #"{"stop":{"isForced":true,"name":"db"}}"#,
            #"{"remove":{"name":"db"}}"#, #"{"move":{"name":"db"}}"#,
            #"{"set":{"settings":{"order":"1"},"target":"db"}}"#,
            #"{"poolSettings":{"isDryRun":false,"settings":{}}}"#, #"{"restore":{"vms":[]}}"#,
            #"{"task":{"audit":{}}}"#, #"{"task":{"testVM":{"uuid":"u"}}}"#,
            #"{"task":{"protection":{"host":"lab1","isChosen":false,"uuids":["u"]}}}"#,
        ]
    )
    func known(_ stored: String) throws {
        let request = try read(stored)
        #expect(try text(request) == stored)
    }

    @Test(
        "a request that cannot be read is refused",
        arguments: [#"{"drill":{}}"#, #"{"start":{"vm":"db"}}"#, "{}", "7"]
    )
    func unknown(_ stored: String) throws { #expect(try read(stored).body is UnknownRequest) }

    @Test("a sequence keeps its steps")
    func sequence() throws {
        let request = AnyRequest(
            SequenceRequest(verifying: "lab2", row: 1, levels: [1, 2], tester: "lab1", token: "t")
        )
        #expect(try read(text(request)) == request)
    }
}
