package import PoolModel

/// Faults of a host's devices.
extension World {
    // MARK: Sysrq and watchdog

    /// Disables sysrq on this host, so a self-fence has to wait for the watchdog.
    package func breakSysrq(_ host: Int) {
        hosts[host].sysrqBroken = true
        addToTrace(.fault(.sysrqBroken, nil), on: hosts[host])
    }

    /// Sysrq works again on this host.
    package func mendSysrq(_ host: Int) {
        hosts[host].sysrqBroken = false
        addToTrace(.fault(.sysrqMended, nil), on: hosts[host])
    }

    /// Sets whether opening this host's watchdog fails.
    package func failWatchdog(_ host: Int, _ fails: Bool = true) {
        hosts[host].watchdogFails = fails
        addToTrace(.fault(.watchdogFails, nil), on: hosts[host])
    }

    /// Sets whether feeding this host's watchdog fails; the countdown continues.
    package func failFeeds(_ host: Int, _ fails: Bool = true) {
        hosts[host].feedsFail = fails
        addToTrace(.fault(.feedsFail, nil), on: hosts[host])
    }

    /// Makes this host's watchdog use `timeout` instead of the requested one.
    package func setWatchdogReadBack(_ host: Int, _ timeout: TimeSpan?) {
        hosts[host].watchdogReadBack = timeout
    }

    /// The watchdog driver of this host cannot be stopped once it runs (*nowayout*).
    package func setNoWayOut(_ host: Int, _ hasNone: Bool = true) { hosts[host].hasNoWayOut = hasNone }

    /// How late this host's watchdog resets, from its next feed on.
    package func setWatchdogLateness(_ host: Int, _ lateness: WatchdogLateness) {
        hosts[host].lateness = lateness
    }

    // MARK: Own file

    /// The next write of this host's incarnation file fails.
    package func failNextPersist(_ host: Int) {
        hosts[host].persistFails = true
        addToTrace(.fault(.persistFails, nil), on: hosts[host])
    }

    /// Sets whether every write of this host's incarnation file fails, as on a full disk.
    package func failPersists(_ host: Int, _ fail: Bool = true) {
        hosts[host].persistsFail = fail
        addToTrace(.fault(.persistFails, nil), on: hosts[host])
    }

    /// The incarnation file of this host cannot be read, until it is written again.
    package func spoilOwnFile(_ host: Int) {
        hosts[host].isFileSpoilt = true
        addToTrace(.fault(.ownFileSpoilt, nil), on: hosts[host])
    }

    /// The state directory of this host is gone: its incarnation file is missing, until it is written again.
    package func loseOwnFile(_ host: Int) {
        hosts[host].file = nil
        addToTrace(.fault(.ownFileLost, nil), on: hosts[host])
    }

    // MARK: Clock

    /// Sets the drift of this host's clock, from -500 to 500 ppm, until its next boot.
    package func setClockRate(of host: Int, partsPerMillion: Int) {
        precondition(abs(partsPerMillion) <= 500, "clock rates are within 500 ppm of the truth")
        hosts[host].clock.changeRate(to: Int64(partsPerMillion), at: time)
    }

    // MARK: Guests

    /// Starts unprotected guests on a host, or stops its guests, and notifies the daemon.
    package func setGuests(_ host: Int, running: Bool) {
        hosts[host].isEmptied = !running
        guard hosts[host].isUp else { return }
        if running { hosts[host].guests |= 1 << 63 } else { killGuests(hosts[host]) }
        // A host with an armed watchdog has a lease, and may run other guests at any time.
        if !running, !hosts[host].watchdog.isArmed { hosts[host].dangerous = nil }
        reportGuests(hosts[host])
        settle(hosts[host])
    }

    /// Whether this host can prove that its guests are stopped (cgroup.kill).
    package func setGuestStopProof(_ host: Int, _ proves: Bool) { hosts[host].provesGuestStop = proves }

    /// Resets this host's count of consecutive self-fences ([FAULT-8]).
    package func forgetSelfFences(_ host: Int) { hosts[host].selfFencesInRow = 0 }
}
