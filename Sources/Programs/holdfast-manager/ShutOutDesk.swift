import AdminProtocol
import AdminSocket
import FastRecovery
import HypervisorAPI
import LinuxPlatform
import ManagerCore
import PoolModel
import Synchronization

/// Asks storage to shut failed hosts out, with a thread for each request.
final class ShutOutDesk: ShutOutPort, Sendable {
    private let daemonSocket: String
    private let waker: Waker
    private let answers = Mutex<[(shutOut: ShutOut, answer: ShutOutAnswer)]>([])

    /// `waker` is the loop's.
    init(daemonSocket: String, waker: Waker) { (self.daemonSocket, self.waker) = (daemonSocket, waker) }

    func takeAnswers() -> [(shutOut: ShutOut, answer: ShutOutAnswer)] {
        answers.withLock { exchange(&$0, with: []) }
    }

    func begin(_ shutOut: ShutOut) {
        do throws(SystemError) {
            _ = try PlatformThread.start(name: "hf-shut-out") { [self] in
                let begun = BootClock().now()
                let trouble = carryOut(shutOut)
                let span = BootClock().now() - begun
                end(shutOut, trouble.map { .failed($0) } ?? .confirmed(milliseconds: span.inMilliseconds))
            }
        } catch { end(shutOut, .failed("\(error)")) }
    }

    private func end(_ shutOut: ShutOut, _ answer: ShutOutAnswer) {
        answers.withLock { $0.append((shutOut, answer)) }
        waker.wake()
    }

    /// Returns what went wrong; nil if the storage has confirmed it.
    private func carryOut(_ shutOut: ShutOut) -> String? {
        let daemon = AdminClient(path: daemonSocket, timeout: .seconds(2))
        func isDue() throws -> Bool {
            try daemon.call(LivesCommand()).mayShutOut(shutOut.life, at: BootClock().now())
        }
        switch shutOut.fence {
        case .nfs(let server, let port, let client, let minorVersion):
            return LockReleaser.takeOver(client, minorVersion: minorVersion, at: (server, port), isDue: isDue)
        case .reservation: return "this version cannot preempt reservations"
        }
    }
}
