package import LivesetEngine
package import NodeRuntime
package import PoolModel
import Synchronization

/// The watchdog's properties and last error, for the log and the status.
///
/// The fence thread writes the report and never waits.
package final class WatchdogReport: Sendable {
    package struct Content: Sendable {
        /// The device that was opened or adopted last.
        package var facts: WatchdogFacts?
        /// The last error; nil after a success.
        package var error: WatchdogError?
    }

    private let content = Mutex(Content(facts: nil, error: nil))
    private let waker: any LoopWaker

    /// A report whose reader is woken when something went wrong.
    package init(bridge: any LoopWaker) { waker = bridge }

    package var current: Content { content.withLock { $0 } }

    /// Updates the report without waiting for the lock.
    ///
    /// The update is dropped if a reader holds the lock. The state is also reported by other means.
    func record(facts: WatchdogFacts?, error: WatchdogError?) {
        _ = content.withLockIfAvailable { content in
            if let facts { content.facts = facts }
            content.error = error
        }
        waker.wake()
    }
}

/// The fence loop's watchdog on Linux.
///
/// Feeding does not allocate. Opening and disarming are rare and may allocate.
package struct LinuxWatchdogPort: WatchdogPort, ~Copyable, Sendable {
    private let path: String
    private let allowSoftdog: Bool
    private let pretimeout: TimeSpan
    private let isTimeMeasured: Bool
    private let report: WatchdogReport
    private var device: WatchdogDevice?
    /// The timeout with which a former daemon may have left the device counting, with no descriptor open.
    package var orphanedTimeout: TimeSpan?

    /// A port for the device at `path`; `inherited` is the descriptor that outlived a former daemon, if any.
    package init(
        path: String,
        allowSoftdog: Bool,
        pretimeout: TimeSpan = .zero,
        isTimeMeasured: Bool = false,
        report: WatchdogReport,
        inherited: consuming WatchdogDevice? = nil
    ) {
        self.path = path
        self.allowSoftdog = allowSoftdog
        self.pretimeout = pretimeout
        self.isTimeMeasured = isTimeMeasured
        self.report = report
        if let inherited {
            report.record(facts: inherited.facts, error: nil)
            device = consume inherited
        } else {
            device = nil
        }
    }

    package var isOpen: Bool { device != nil }

    /// Opens the device, or sets the timeout of the one that is open.
    ///
    /// An open device that refuses the timeout keeps its current one. The engine uses its certainly-dead
    /// time D to decide whether that is acceptable.
    package mutating func open(timeout: TimeSpan) -> WatchdogOutcome {
        do throws(WatchdogError) {
            if let readBack = try changeTimeout(to: timeout) { return .opened(readBack: readBack) }
            let opened = try WatchdogDevice.open(
                path,
                timeout: timeout,
                allowSoftdog: allowSoftdog,
                pretimeout: pretimeout,
                isTimeMeasured: isTimeMeasured
            )
            let readBack = opened.timeout
            report.record(facts: opened.facts, error: nil)
            device = consume opened
            return .opened(readBack: readBack)
        } catch {
            report.record(facts: nil, error: error)
            return .failed
        }
    }

    /// The timeout of the open device after it was set; nil when none is open.
    private mutating func changeTimeout(to timeout: TimeSpan) throws(WatchdogError) -> TimeSpan? {
        do throws(WatchdogError) {
            let readBack = try device?.setTimeout(timeout)
            if readBack != nil { report.record(facts: device?.facts, error: nil) }
            return readBack
        } catch {
            report.record(facts: nil, error: error)
            return try device?.readTimeout()
        }
    }

    /// Restarts the countdown.
    package mutating func feed() -> Bool { device?.feed() ?? false }

    /// Writes the magic character and closes; a device that cannot be disarmed stays open.
    package mutating func disarm(_ permit: consuming DisarmPermit) -> DisarmOutcome {
        // Reopen a device that a former daemon left counting, because only an open device can be stopped.
        if let timeout = orphanedTimeout.take(), !isOpen { _ = open(timeout: timeout) }
        do throws(WatchdogError) {
            try device?.disarm(permit)
            device = nil
            return .disarmed
        } catch {
            report.record(facts: nil, error: error)
            return .staysArmed
        }
    }
}
