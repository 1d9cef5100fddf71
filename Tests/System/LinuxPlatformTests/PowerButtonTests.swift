import LinuxPlatform
import Testing

/// Files stand in for the devices; the trial `power-button` of `holdfast-lab vm` reads a real one.
@Suite struct PowerButtonTests {
    private static func event(type: UInt8, code: UInt8, value: UInt8) -> String {
        let time = [UInt8](repeating: 1, count: 16)
        return String(decoding: time + [type, 0, code, 0, value, 0, 0, 0], as: UTF8.self)
    }

    @Test func onlyAPressOfAPowerButtonCounts() throws {
        let (press, release) = (
            Self.event(type: 1, code: 116, value: 1), Self.event(type: 1, code: 116, value: 0)
        )
        let root = try RootFolder([
            "sys/class/input/event0/device/name": "Power Button\n", "dev/input/event0": release + press,
            "sys/class/input/event1/device/name": "Power Button\n", "dev/input/event1": release,
            "sys/class/input/event2/device/name": "AT Translated Set 2 keyboard\n", "dev/input/event2": press,
        ])
        let buttons = PowerButton.all(root: root.path)
        #expect(buttons.map { $0.wasPressed() } == [true, false])
        // The files have ended, like devices that were removed.
        #expect(buttons.map { $0.wasPressed() } == [nil, nil])
    }
}
