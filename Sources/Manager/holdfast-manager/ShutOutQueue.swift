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
    private let store: ReservationService
    private let answers = Mutex<[(shutOut: ShutOut, answer: ShutOutAnswer)]>([])

    /// A write under way can hold the answer up for 45 s.
    ///
    /// The certificate comes sooner.
    private static let preemptLimit = TimeSpan.seconds(10)

    /// `waker` is the loop's.
    init(daemonSocket: String, waker: Waker, store: ReservationService) {
        (self.daemonSocket, self.waker, self.store) = (daemonSocket, waker, store)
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
            case .reservation(let path, let unit, let key):
                let (named, life) = (ReservationKey(rawValue: key), shutOut.life)
                guard named == ReservationKey(row: life.row, number: life.number) else {
                    return "the key \(ReservationKey.text(key)) is not that of the failed life"
                }
                let deadline = BootClock().now() + ShutOutQueue.preemptLimit
                try store.shutOut(path, unit: unit, key: key, until: deadline) { objection() == nil }
            }
            return nil
        } catch { return error.description }
    }
}
