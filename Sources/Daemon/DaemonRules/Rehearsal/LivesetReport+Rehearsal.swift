package import DaemonAPI
package import PoolModel

extension LivesetReport {
    /// The real engine's last report, as the manager hears it during a rehearsal ([REH-1]).
    package func whileRehearsing(isStorageLive: Bool, hasNumber: Bool, now: MonotonicInstant) -> LivesetReport
    {
        var report = self
        report.phase = .disabled
        report.poolState = .disabled
        report.isActingMaster = false
        report.isFencing = false
        report.leaseUntilNanoseconds = nil
        report.isStorageLive = isStorageLive
        report.takenAtNanoseconds = now.nanoseconds
        // A clone must not write the record area ([REC-1]).
        if !hasNumber { report.incarnation.number = 0 }
        return report
    }
}
