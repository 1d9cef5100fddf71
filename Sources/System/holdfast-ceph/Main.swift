import CephAccess
import FoundationEssentials
import Glibc
import LinuxPlatform

/// A request that this program can answer.
protocol ServedRequest: CephRequest {
    /// May block without end, because the caller kills the program at its deadline.
    func answer(over ceph: CephConnection) throws(CephError) -> Answer
}

/// Talks to Ceph for Holdfast's other programs, so that a hang or an abort in librados cannot reach them.
@main
enum CephMain {
    private static var requests: [any ServedRequest.Type] {
        [
            CephPoolSurvey.self, CephStopQuestion.self, RBDEviction.self, RBDInspection.self,
        ]
    }

    static func main() {
        SocketMark.inherit()
        let arguments = Array(CommandLine.arguments.dropFirst())
        if var service = StatefileService(arguments) { service.run() }
        guard let request = requests.first(where: { [$0.name] == arguments }) else {
            StandardError.write("holdfast-ceph is run only by Holdfast's programs of the same version\n")
            exit(64)
        }
        serve(request)
    }

    private static func serve<Request: ServedRequest>(_ type: Request.Type) {
        // This ends the program if its caller has died.
        alarm(300)
        let reply: CephReply<Request.Answer>
        do {
            let request = try JSONDecoder().decode(type, from: Data((readLine() ?? "").utf8))
            reply = .answer(try request.answer(over: CephConnection(request.login)))
        } catch {
            reply = .error(error as? CephError ?? CephError(.failed, "holdfast-ceph cannot read its request"))
        }
        guard let bytes = try? JSONEncoder().encode(reply) else { _exit(70) }
        try? SmallFile.writeAll([10] + Array(bytes) + [10], to: 1, path: "standard output")
        // Unlike `exit`, this runs no destructors under the feet of Ceph's threads.
        _exit(0)
    }
}
