import LabPlatform

/// The control connection to one emulator (QEMU Machine Protocol: one JSON object per line).
final class QemuMonitor {
    private let connection: LineConnection

    /// Connects to the emulator's socket and negotiates capabilities.
    init(path: String) throws(LabError) {
        connection = try LineConnection(path: path)
        send("qmp_capabilities")
    }

    /// The descriptor to poll.
    var number: Int32 { connection.number }
    /// The emulator is gone.
    var isClosed: Bool { connection.isClosed }

    private struct Message: Decodable {
        var event: String?
    }

    /// Sends a command without arguments: `system_reset`, `stop`, `cont` or `quit`.
    func send(_ command: String) {
        connection.send("{\"execute\":\"\(command)\"}")
    }

    /// Pulls or plugs a network cable.
    func setLink(_ link: LabLink, isUp: Bool) {
        connection.send(
            "{\"execute\":\"set_link\",\"arguments\":{\"name\":\"\(link.rawValue)\",\"up\":\(isUp)}}"
        )
    }

    /// Reads the emulator's events.
    ///
    /// Call it when the descriptor is readable.
    func receive() -> [VMHappening.Kind] {
        connection.receive().compactMap { line in
            guard let message = try? LabJSON.decode(Message.self, from: line) else { return nil }
            switch message.event {
            case "RESET": return .reset
            case "WATCHDOG": return .watchdogCard
            case "SHUTDOWN": return .off
            default: return nil
            }
        }
    }
}
