package import PoolModel

/// What XAPI's scripts do to a disarmed host.
extension World {
    /// Ends the daemon until the next boot.
    package func stopDaemon(_ host: Int) {
        if hosts[host].daemonRuns { daemonEnds(hosts[host]) }
    }

    /// Gives up the host's number, and writes its tombstone without a daemon.
    package func leave(_ host: Int, with tombstone: Slot) {
        hosts[host].file?.mark = .spent
        disk.write(tombstone)
    }
}
