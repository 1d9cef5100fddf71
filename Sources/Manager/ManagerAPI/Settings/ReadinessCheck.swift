/// How a host finds out that a VM which it has started serves its clients.
package enum ReadinessCheck: Hashable, Sendable {
    /// The guest agent answers.
    case agent
    /// The port accepts a connection.
    case tcp(address: String, port: UInt16)
    /// The program exits with status 0. It runs on the VM's host, with the VM's name as its argument.
    case program(String)

    package init?(_ text: String) {
        guard text.utf8.count <= 256, !text.utf8.contains(0) else { return nil }
        if text == "agent" {
            self = .agent
        } else if text.hasPrefix("program:/") {
            self = .program(String(text.dropFirst(8)))
        } else {
            guard text.hasPrefix("tcp:"), let colon = text.lastIndex(of: ":"),
                let port = UInt16(text[colon...].dropFirst()), port > 0, text[..<colon].count > 4
            else { return nil }
            self = .tcp(address: text[..<colon].dropFirst(4).filter { $0 != "[" && $0 != "]" }, port: port)
        }
    }
}
