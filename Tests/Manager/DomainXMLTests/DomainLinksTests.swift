import Hypervisors
import Testing

@Suite("The links of an early start")
struct DomainLinksTests {
    private func domain(_ devices: String) throws -> DomainXML {
        try DomainXML(
            """
            <domain><name>db</name><uuid>686f6c64-6661-4374-8000-000000000001</uuid><memory>8192</memory>
            <devices>\(devices)</devices></domain>
            """
        )
    }

    @Test("all links go down, and only those come up that the operator has not taken down")
    func links() throws {
        let definition = try domain(
            """
            <interface><mac address='52:54:00:00:00:0A'/><link state='down'/></interface>
            <interface><mac address='52:54:00:00:00:0b'/></interface>
            """
        ).tree
        let running = definition.withLinksDown
        #expect(running["devices"]?.children.map { $0["link"]?.attributes["state"] } == ["down", "down"])
        #expect(running.withLinks(of: definition) == definition)
        #expect(running.linksToRaise(for: definition) == definition["devices"]?.children.suffix(1))
        #expect(definition.linksToRaise(for: definition).isEmpty)
    }

    @Test("devices that two copies would share are obstacles")
    func obstacles() throws {
        #expect(try domain("<disk><source file='/a'/></disk><interface/>").earlyStartObstacle == nil)
        let devices = [
            "<tpm/>", "<filesystem/>", "<lease/>", "<disk><source file='/a'/><shareable/></disk>",
            "<memory model='nvdimm'><source><path>/a</path></source></memory>",
            "<disk><source file='/a'><dataStore/></source></disk>",
            "</devices><qemu:commandline xmlns:qemu='urn:q'/><devices>",
        ]
        for device in devices { #expect(try domain(device).earlyStartObstacle != nil) }
    }
}
