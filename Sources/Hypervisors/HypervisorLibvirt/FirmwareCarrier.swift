import LinuxPlatform
import PoolModel
import Synchronization

/// Copies the firmware files of running guests at each change, on a thread of its own.
final class FirmwareCarrier: Sendable {
    struct Job: Hashable, Sendable {
        let file: FirmwareFile
        let orderID: String
    }

    private struct Progress {
        var serial: Int
        var modified: Int64?
        var hasFailed = false
    }

    private struct SharedState {
        /// Each with the serial that the pool record has.
        var jobs: [Job: Int] = [:]
        /// When the last complete pass began.
        var passedAt = MonotonicInstant.distantPast
        var sentences: [String] = []
        var isClosed = false
    }

    private let shared = Mutex(SharedState())
    private let waker: Waker
    private let stamped: @Sendable (String) -> Void

    private static let interval = TimeSpan.milliseconds(500)

    /// `stamped` is called with the VM's UUID when a file has a new serial.
    init(stamped: @escaping @Sendable (String) -> Void) throws(SystemError) {
        self.stamped = stamped
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-firmware") { [self] in
            var progress: [Job: Progress] = [:]
            while !shared.withLock({ $0.isClosed }) {
                let (begun, jobs) = (BootClock().now(), shared.withLock { $0.jobs })
                progress = progress.filter { jobs[$0.key] != nil }
                for (job, recorded) in jobs {
                    progress[job] = carry(job.file, progress[job], recorded: recorded)
                }
                shared.withLock { $0.passedAt = begun }
                _ = waker.wait(until: begun + (jobs.isEmpty ? .seconds(60) : FirmwareCarrier.interval))
            }
        }
    }

    func close() { shared.withLock { $0.isClosed = true } }

    func set(_ jobs: [Job: Int]) {
        if shared.withLock({ exchange(&$0.jobs, with: jobs) }) != jobs { waker.wake() }
    }

    /// Whether every change before `instant` has been looked at.
    func hasPassed(_ instant: MonotonicInstant) -> Bool {
        shared.withLock { $0.jobs.isEmpty || $0.passedAt > instant }
    }

    func takeSentences() -> [String] { shared.withLock { exchange(&$0.sentences, with: []) } }

    private func carry(_ file: FirmwareFile, _ former: Progress?, recorded: Int) -> Progress? {
        guard let modified = try? FileStatus.of(file.path).modified, modified != former?.modified,
            let content = try? FirmwareFile.read(file.path), (try? FirmwareFile.read(file.path)) == content
        else { return former }
        var progress = former ?? Progress(serial: max(recorded, file.bestSerial) + 1)
        var failure: SystemError?
        for store in file.stores {
            do throws(SystemError) { try file.copy(content, serial: progress.serial, to: store) } catch {
                failure = error
            }
        }
        if let failure, !progress.hasFailed {
            // A higher serial tells every host that the copy is stale.
            progress.serial += 1
            shared.withLock {
                $0.sentences.append("\(file.path) cannot be copied (\(failure)); check guest-state-directory")
            }
        }
        if file.ownSerial < progress.serial, (try? file.stamp(progress.serial)) != nil { stamped(file.uuid) }
        progress.hasFailed = failure != nil
        progress.modified = progress.hasFailed ? nil : modified
        return progress
    }
}
