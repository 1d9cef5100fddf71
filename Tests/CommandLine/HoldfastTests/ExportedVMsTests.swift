import FoundationEssentials
import Testing

@testable import Commands

@Suite("The export of an older version")
struct ExportedVMsTests {
    private func refusal(_ fields: String) throws -> String? {
        let text = #"{"vms":[{"name":"web","definition":"<domain/>"},{"name":"db",\#(fields)}]}"#
        return try JSONDecoder().decode(ExportedVMs.self, from: Data(text.utf8)).refusal
    }

    @Test func aVMWithoutALibvirtDefinitionIsNamed() throws {
        #expect(try refusal(#""definition":"{}""#)?.contains("no libvirt definition for 'db',") == true)
    }

    @Test func aHoldIsNeverLost() throws {
        let held = #""definition":"<domain/>","doubt":"why""#
        #expect(try refusal(held)?.contains("1.0.0, and 'db' would lose its hold (why)") == true)
        #expect(try refusal(held + #","holds":[{"boundHostRemoved":{}}]"#) == nil)
    }
}
