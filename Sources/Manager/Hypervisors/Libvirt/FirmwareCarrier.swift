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
        /// The last pass has found a new file time, which a further write in the same clock tick would not
        /// change.
        var isFresh = false
        var hasFailed = false
    }

    private struct SharedState {
        /// The jobs, each with the serial that the pool record has.
        var jobs: [Job: Int] = [:]
        /// When the last complete pass began.
        var passedAt = MonotonicInstant.distantPast
        var messages: [String] = []
        /// When the copy under way began, until it is found to hang.
        var copyingSince: MonotonicInstant?
        var outdated: [String: Int] = [:]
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
                var hasHung = false
                for (job, recorded) in jobs {
                    shared.withLock { $0.copyingSince = BootClock().now() }
                    progress[job] = carry(job.file, progress[job], recorded: recorded)
                    if shared.withLock({ $0.copyingSince.take() }) == nil { hasHung = true }
                }
                shared.withLock {
                    $0.passedAt = begun
                    $0.outdated = [:]
                }
                if hasHung { for job in jobs.keys { progress[job]?.modified = nil } }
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

    /// The serials that `outdateCopies` has given, while the pass still hangs.
    var outdated: [String: Int] { shared.withLock { $0.outdated } }

    /// True once for each copy that takes too long.
    func beginsToHang(now: MonotonicInstant) -> Bool {
        shared.withLock { shared in
            guard let since = shared.copyingSince, now - since > .seconds(2) else { return false }
            shared.copyingSince = nil
            return true
        }
    }

    func outdateCopies() {
        for job in shared.withLock({ $0.jobs.keys }) {
            let serial = job.file.outdateCopies()
            shared.withLock { $0.outdated[job.file.path] = serial }
        }
    }

    func consumeMessages() -> [String] { shared.withLock { exchange(&$0.messages, with: []) } }

    private func carry(_ file: FirmwareFile, _ former: Progress?, recorded: Int) -> Progress? {
        guard let modified = try? FileStatus.of(file.path).modified,
            modified != former?.modified || former?.isFresh == true
        else { return former }
        var (content, failure): ([UInt8], SystemError?) = ([], nil)
        do throws(SystemError) {
            content = try FirmwareFile.read(file.path)
            guard try FirmwareFile.read(file.path) == content else { return former }
        } catch {
            guard error.isUntrustedPath else { return former }
            failure = error
        }
        var progress =
            former ?? Progress(serial: max(recorded, file.bestSerial, FirmwareFile.firstSerial) + 1)
        progress.serial = max(progress.serial, file.ownSerial)
        for store in failure == nil ? file.stores : [] {
            do throws(SystemError) { try file.copy(content, serial: progress.serial, to: store) } catch {
                failure = error
            }
        }
        if let failure, !progress.hasFailed {
            // A higher serial tells every host that the copy is stale.
            progress.serial += 1
            shared.withLock {
                $0.messages.append("\(file.path) cannot be copied (\(failure)); check guest-state-directory")
            }
        }
        if file.ownSerial < progress.serial, (try? file.stamp(progress.serial)) != nil { stamped(file.uuid) }
        progress.isFresh = modified != former?.modified
        progress.hasFailed = failure != nil
        progress.modified = progress.hasFailed ? nil : modified
        return progress
    }
}
