package import PoolModel

/// Faults of the shared disk and of the paths to it.
extension World {
    // MARK: Paths

    /// The storage cable of this host is pulled: I/O hangs.
    package func cutStorage(of host: Int) { setPath(hosts[host], .stalled) }

    /// The storage of this host answers with errors.
    package func failStorage(of host: Int) { setPath(hosts[host], .erroring) }

    /// The storage path of this host works again.
    package func healStorage(of host: Int) { setPath(hosts[host], .healthy) }

    /// The array is gone: I/O of every host hangs.
    package func cutAllStorage() { for host in hosts { setPath(host, .stalled) } }

    /// The array answers every host with errors.
    package func failAllStorage() { for host in hosts { setPath(host, .erroring) } }

    /// The array is back for every host at once.
    package func healAllStorage() { for host in hosts { setPath(host, .healthy) } }

    /// Drops the host's session with the target.
    ///
    /// The I/O in flight gets no answer, and a write may still land later. The next I/O uses a new session.
    package func loseSession(of host: Int) {
        addToTrace(.fault(.sessionLost, nil), on: hosts[host])
        abandonCurrent(of: hosts[host])
        settle(hosts[host])
    }

    /// Changes how the disk treats every I/O from now on: latency, late landing, tearing.
    package func changeStorage(_ change: (inout StorageManners) -> Void) {
        let blockBytes = settings.storage.blockBytes
        change(&settings.storage)
        settings.storage.blockBytes = blockBytes
    }

    // MARK: Single I/O

    /// The next write of this host that reaches the disk tears, and is answered with an error.
    package func tearNextWrite(of host: Int) {
        hosts[host].nextIO.tearsWrite = true
        addToTrace(.fault(.writeTears, nil), on: hosts[host])
    }

    /// The next write of this host that reaches the disk fails and leaves nothing behind.
    package func failNextWrite(of host: Int) {
        hosts[host].nextIO.failsWrite = true
        addToTrace(.fault(.writeFails, nil), on: hosts[host])
    }

    /// The next read of this host that reaches the disk fails.
    package func failNextRead(of host: Int) {
        hosts[host].nextIO.failsRead = true
        addToTrace(.fault(.readFails, nil), on: hosts[host])
    }

    // MARK: The medium

    /// The slot of this host on the disk becomes unreadable until it is written again.
    package func spoilSlot(of host: Int, _ verdict: SlotReading.Verdict = .torn) {
        spoil(hosts[host], verdict)
        addToTrace(.fault(.slotSpoilt, nil), on: hosts[host])
    }

    /// A ballot sub-block of this host that does not hold its newest record becomes unreadable.
    package func spoilOldBallot(of host: Int) {
        spoilOldSubBlock(hosts[host])
        addToTrace(.fault(.ballotSpoilt, nil), on: hosts[host])
    }
}
