package import DaemonAPI
package import PoolModel

extension LivesetReport {
    /// The real engine's last report, as the manager hears it during a rehearsal ([REH-1]).
    package func whileRehearsing(isStorageLive: Bool, hasNumber: Bool, now: MonotonicInstant) -> LivesetReport
    {
        var report = self
        (report.phase, report.poolState) = (.disabled, .disabled)
        (report.isActingMaster, report.isFencing, report.leaseUntilNanoseconds) = (false, false, nil)
        (report.isStorageLive, report.takenAtNanoseconds) = (isStorageLive, now.nanoseconds)
        // A clone must not write the record area ([REC-1]).
        if !hasNumber { report.incarnation.number = 0 }
        return report
    }
}
