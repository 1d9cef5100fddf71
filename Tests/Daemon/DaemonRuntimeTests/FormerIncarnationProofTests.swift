import Config
import FoundationEssentials
import LinuxPlatform
import LivesetEngine
import PoolModel
import Testing

@testable import DaemonRuntime

@Suite("The own file counts for the host, pool and machine that wrote it [INC-2]")
struct FormerIncarnationProofTests {
    private let boot = BootID(7)
    private let present = IncarnationBinding(host: "lab1", pool: "p", hardware: "4c4c4544")

    private func record(_ mark: IncarnationMark) -> PersistedIncarnation {
        PersistedIncarnation(boot: boot, number: IncarnationNumber(3), mark: mark)
    }

    @Test func theSameMachineIsProved() {
        let proof = FormerIncarnationProof.of((record(.held), present), present: present, boot: boot)
        #expect(proof == FormerIncarnationProof(record: record(.held), isOfThisMachine: true))
    }

    @Test func aCloneOfTheDiskIsNotThisMachine() {
        var other = present
        other.hardware = "99999999"
        #expect(
            !FormerIncarnationProof.of((record(.held), other), present: present, boot: boot).isOfThisMachine
        )
        other.hardware = nil
        #expect(
            !FormerIncarnationProof.of((record(.held), other), present: other, boot: boot).isOfThisMachine
        )
    }

    @Test func anotherHostsFileCountsAsUnreadable() {
        var other = present
        other.host = "lab2"
        let held = FormerIncarnationProof.of((record(.held), other), present: present, boot: boot)
        #expect(held.record == nil)
        #expect(!held.isReadable)
        #expect(held.wasHeldElsewhere)
        let earlier = FormerIncarnationProof.of((record(.held), other), present: present, boot: BootID(8))
        #expect(!earlier.wasHeldElsewhere)
    }

    @Test func aMissingFileSaysNothing() {
        #expect(FormerIncarnationProof.of(nil, present: present, boot: boot) == FormerIncarnationProof())
    }

    @Test(arguments: [
        ("4C4C4544-0051-3010-8052-B4C04F4E5931\n", true), ("03000200-0400-0500-0006-000700080009\n", false),
        ("00000000-0000-0000-0000-000000000000\n", false), ("Not Settable\n", false),
    ])
    func hardwareUUIDsThatManyMainboardsShareAreNone(text: String, isUsable: Bool) throws {
        let path =
            FileManager.default.temporaryDirectory.path + "/holdfast-uuid-\(UInt64.random(in: 0 ... .max))"
        #expect(FileManager.default.createFile(atPath: path, contents: Data(text.utf8)))
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect((DaemonSettings.hardwareUUID(in: path) != nil) == isUsable)
    }
}

@Suite("Hosts with one machine-id are named [INC-2]")
struct MachineTwinTests {
    @Test func onlyHostsThatShareItAreNamed() {
        var status = StatusFixture.member()
        #expect(MachineTwins.twins(in: status).isEmpty)
        let own = status.own
        status.peers[own].origin.machine = 5
        status.peers[HostIndex(own.row + 1)].origin.machine = 5
        status.peers[HostIndex(own.row + 2)].origin.machine = 6
        #expect(MachineTwins.twins(in: status) == HostSet(HostIndex(own.row + 1)))
    }
}
