package import PoolModel

/// Restores of the statefile, and hosts that see different copies of it ([COPY-1], [COPY-2]).
extension World {
    /// The medium that this host's path leads to.
    func disk(of host: SimulatedHost) -> SharedDisk { host.copy ?? disk }

    /// Takes a snapshot of the statefile.
    package func copyStatefile() { snapshot = SharedDisk(copyOf: disk) }

    /// Restores the newest snapshot, whether or not the pool is running.
    package func restoreStatefile() {
        guard let snapshot, let first = hosts.first else { return }
        disk.becomeLike(snapshot)
        for row in hosts.indices { oracle.isBallotLost[row] = true }
        addToTrace(.fault(.statefileRestored, nil), on: first)
    }

    /// The paths of these hosts lead to a copy of the statefile from now on, the same for all of them.
    package func divideStatefile(_ rows: HostSet) {
        let copy = SharedDisk(copyOf: disk)
        for host in hosts where rows.contains(host.index) {
            host.copy = copy
            addToTrace(.fault(.statefileDivided, nil), on: host)
        }
    }

    /// The paths of these hosts lead to the statefile again; what they wrote to their copy is not in it.
    package func uniteStatefile(_ rows: HostSet) {
        for host in hosts where rows.contains(host.index) && host.copy != nil {
            host.copy = nil
            addToTrace(.fault(.statefileUnited, nil), on: host)
        }
    }
}
