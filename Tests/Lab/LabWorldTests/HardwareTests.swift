import LabPlatform
import Testing

@testable import LabWorld

@Suite(
    "The lab's hardware, as a process with a real device file",
    .enabled(if: Programs.canServe),
    .serialized
)
struct HardwareTests {
    /// Returns the events up to the wanted one, and checks that only lab1 was killed by then.
    private func events(until last: String, _ action: (String) throws -> Void) throws -> [String] {
        let lab = try DiskLab("hw")
        let switches = lab.plan.hostNames.map { lab.plan.directory + "/\($0)/cgroup.kill" }
        for file in switches { try FileTree.write("0", to: file) }
        let card = try lab.bench("hardware", "lab1")
        try action(lab.plan.directory + "/lab1/dev")
        var events = card.consumeEvents()
        for _ in 0..<600 where !events.contains(last) {
            LabPoller.wait(for: 100)
            events += card.consumeEvents()
        }
        #expect(switches.map { FileTree.text($0) } == ["1", "0"])
        return events
    }

    @Test("an unfed watchdog kills its host, not before its timeout, and no other host")
    func expiry() throws {
        var fed = LabClock.now
        let events = try events(until: "reset watchdog") { directory in
            let device = try LabDescriptor(path: directory + "/watchdog", flags: OpenFlags.writeOnly)
            #expect(throws: LabError.self) {
                try LabDescriptor(path: directory + "/watchdog", flags: OpenFlags.writeOnly)
            }
            fed = LabClock.now
            #expect(DeviceControl.call(device, 0xC004_5706, value: 1) == .success(1))
            device.close()
        }
        #expect(events.contains("reset watchdog") && LabClock.now - fed >= LabClock.second)
    }

    @Test("b in the sysrq file kills the host")
    func sysrq() throws {
        let events = try events(until: "reset sysrq") { #expect(FileTree.poke($0 + "/sysrq", "b") == 0) }
        #expect(events == ["reset sysrq"])
    }
}
