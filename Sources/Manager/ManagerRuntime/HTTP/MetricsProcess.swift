import CMicroHTTP
import Control
import Glibc
package import LinuxPlatform
import ManagerAPI
import PoolModel

/// Serves the metrics over HTTP from a process without privileges.
///
/// The manager starts its own program again, and joins the two by a socket pair. The child can ask one
/// question, with one byte: 1 for OpenMetrics, 0 for Prometheus' text. The answer is a text that ends with 0.
package enum MetricsProcess {
    /// The option of `holdfast-manager` that makes it the child.
    package static let option = "--serve-metrics"

    /// Runs the child and answers it; returns why it has ended.
    package static func run(at address: SocketAddress, metrics: (_ isOpenMetrics: Bool) -> String)
        throws(SystemError) -> String
    {
        var pair: [Int32] = [-1, -1]
        // The call writes two descriptors to the array. SOCK_CLOEXEC equals O_CLOEXEC, and Glibc lacks it.
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0, &pair) == 0
        else {
            throw SystemError(call: "socketpair", subject: "the metrics process", code: EMFILE)
        }
        defer { close(pair[0]) }
        let child: ChildProcess
        do {
            defer { close(pair[1]) }
            child = try ChildProcess.start(
                OwnProgram.running,
                [option, "\(address)"],
                input: pair[1],
                errors: pair[1]
            )
        }
        var complaint: [UInt8] = []
        // Anybody may scrape, so all scrapes together have the budget of one reader.
        var budget = ReaderBudget()
        let clock = BootClock()
        while let byte = readByte(pair[0]), complaint.count < 300 {
            guard byte <= 1 else {
                complaint.append(byte)
                continue
            }
            while !budget.allows(0, at: clock.now()) { clock.sleep(until: clock.now() + .milliseconds(20)) }
            let begun = clock.now()
            let text = Array(metrics(byte == 1).utf8)
            budget.charge(0, from: begun, to: clock.now())
            guard (try? SmallFile.writeAll(text + [0], to: pair[0], path: "")) != nil else { break }
        }
        child.signal(SIGKILL)
        child.join()
        let text = String(decoding: complaint.filter { $0 >= 0x20 }, as: UTF8.self)
        return text.isEmpty ? "their process has ended" : text
    }

    /// The child: it binds the address, gives up root's rights, and serves until the manager has ended.
    package static func serve(at address: SocketAddress) throws(SystemError) {
        let server = HTTPServer { path, accept in
            guard path == "/metrics" else {
                return HTTPServer.Reply(status: 404, "Holdfast's metrics are at /metrics.\n")
            }
            let isOpenMetrics = MetricsText.prefersOpenMetrics(accept: accept)
            try? SmallFile.writeAll([isOpenMetrics ? 1 : 0], to: STDIN_FILENO, path: "")
            return HTTPServer.Reply(type: MetricsText(isOpenMetrics: isOpenMetrics).contentType, readText())
        }
        try server.start(at: address) { () throws(SystemError) in try Account.network?.become() }
        // Without events, poll(2) returns only when the other end is closed.
        var wanted = pollfd(fd: STDIN_FILENO, events: 0, revents: 0)
        while unsafe poll(&wanted, 1, -1) <= 0 {}
    }

    private static func readByte(_ descriptor: Int32) -> UInt8? {
        var byte: UInt8 = 0
        // The call writes at most one byte.
        return unsafe read(descriptor, &byte, 1) == 1 ? byte : nil
    }

    private static func readText() -> String {
        var (text, piece) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
        // The call writes at most as many bytes as `piece` has.
        while text.last != 0, case let count = unsafe read(STDIN_FILENO, &piece, 1 << 16), count > 0 {
            text += piece.prefix(count)
        }
        return String(decoding: text.dropLast(), as: UTF8.self)
    }
}
