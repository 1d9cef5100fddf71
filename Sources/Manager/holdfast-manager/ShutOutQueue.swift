import Control
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import ManagerCore
import PoolModel
import StorageAccess
import Synchronization

/// Asks storage to shut failed hosts out, with a thread for each request.
final class ShutOutQueue: ShutOutPort, Sendable {
    private let daemonSocket: String
    private let waker: Waker
    private let answers = Mutex<[(shutOut: ShutOut, answer: ShutOutAnswer)]>([])

    /// `waker` is the loop's.
    init(daemonSocket: String, waker: Waker) {
        (self.daemonSocket, self.waker) = (daemonSocket, waker)
    }

    func takeAnswers() -> [(shutOut: ShutOut, answer: ShutOutAnswer)] {
        answers.withLock { exchange(&$0, with: []) }
    }

    func begin(_ shutOut: ShutOut) {
        do throws(SystemError) {
            _ = try PlatformThread.start(name: "hf-shut-out") { [self] in
                let begun = BootClock().now()
                let failure = carryOut(shutOut)
                let span = BootClock().now() - begun
                end(shutOut, failure.map { .failed($0) } ?? .confirmed(milliseconds: span.inMilliseconds))
            }
        } catch { end(shutOut, .failed("\(error)")) }
    }

    private func end(_ shutOut: ShutOut, _ answer: ShutOutAnswer) {
        answers.withLock { $0.append((shutOut, answer)) }
        waker.wake()
    }

    /// Returns what went wrong; nil if the storage has confirmed it.
    private func carryOut(_ shutOut: ShutOut) -> String? {
        let objection: @Sendable () -> String? = { [daemonSocket] in
            AdminClient(path: daemonSocket, timeout: .seconds(2)).objection {
                $0.mayShutOut(shutOut.life, at: BootClock().now())
            }
        }
        do throws(FencingError) {
            switch shutOut.fence {
            case .nfs(let server, let port, let client, let minorVersion):
                try NFSServer(server, port: port, minorVersion: minorVersion).shutOut(
                    client,
                    objection: objection
                )
            }
            return nil
        } catch { return error.description }
    }
}
