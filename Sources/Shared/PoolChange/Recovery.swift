package import LivesetEngine
package import PoolModel

/// The last time that `pool recover` gave the pool a new statefile.
package struct PoolRecovery: Codable, Hashable, Sendable {
    /// How many recoveries the pool has had, this one included.
    package var count: Int
    /// The random number of the command that made it.
    package var attempt: UInt32
    /// When it was made, in seconds since 1970; always later than the recovery before it.
    package var at: Int64
    /// The UUID of the statefile that it formatted; nil in the simulator, whose statefiles all have one UUID.
    package var generation: String?
    /// The epoch of the first view on that statefile.
    package var firstEpoch: UInt64 = 0
    /// The rows of the hosts that the operator confirmed off.
    package var off: [Int]
    /// No other host was still in the pool, so the hosts of `off` may have gone on alone ([REC-2]).
    package var mayLackChanges: Bool?
    /// The pool has not been active since.
    ///
    /// Until then every daemon asks to enable it, and `off` is vacant.
    package var isOpen = true
}

/// What `pool recover` asks of one host ([RECOVER-1]); each step includes those before it.
package struct RecoveryOrder: Codable, Hashable, Sendable {
    package enum Step: Int, Codable, Comparable, Sendable {
        /// Try the new place, and change nothing.
        case survey
        /// Record that the former statefile is never used again, and become unguarded.
        case abandon
        /// Every host has abandoned the statefile: disarm, and keep echoing for those that are still armed.
        case disarm
        /// No host is armed: end the engine and wait for the new statefile.
        case release

        package static func < (left: Step, right: Step) -> Bool { left.rawValue < right.rawValue }
    }

    /// The `PoolRecovery.count` that the order leads to.
    package var count: Int
    /// The random number of the command.
    package var attempt: UInt32
    /// Where the new statefile is.
    package var address: String
    package var step = Step.survey
    /// Set if the peers were recovered later, and without this host's recovery; no statefile completes it.
    package var isOverruled: Bool?

    package init(count: Int, attempt: UInt32, address: String) {
        (self.count, self.attempt, self.address) = (count, attempt, address)
    }
}

/// What a host remembers of its statefile across boots.
package struct StatefileMemory: Codable, Hashable, Sendable {
    /// The epoch of the newest view that the host has known.
    package var epoch: UInt64 = 0
    /// The highest admitted incarnation number of each row in that view.
    package var numbers: [UInt32] = []
    /// The last recovery for which the host has abandoned a statefile.
    package var order: RecoveryOrder?
    /// The room for one copy of the pool record, in bytes.
    package var recordBytes: Int?
    /// A later recovery that no known host has confirmed ([RECOVER-5]).
    package var unconfirmed: RecoveryOrder?

    package init() {}

    /// Keeps the newest epoch and the highest numbers; a host that is still joining has seen them in slots.
    package mutating func record(_ status: EngineStatus, rows: Int) {
        epoch = max(epoch, status.newestEpoch.rawValue)
        numbers = (0..<max(rows, numbers.count)).map { row in
            max(
                status.view.entries[HostIndex(row)].number.rawValue,
                status.peers[HostIndex(row)].incarnation.number.rawValue,
                numbers.indices.contains(row) ? numbers[row] : 0
            )
        }
    }

    /// The recovery whose statefile a host with this configuration waits for; it starts no engine meanwhile.
    package func pending(for configuration: PoolConfiguration) -> RecoveryOrder? {
        order.flatMap { $0.count > configuration.recoveryCount ? $0 : nil }
    }

    /// The unconfirmed recovery because of which a host with this configuration starts no engine.
    package func unconfirmed(for configuration: PoolConfiguration) -> RecoveryOrder? {
        unconfirmed.flatMap { $0.count > configuration.recoveryCount ? $0 : nil }
    }

    /// Whether a statefile with this newest view is older than what this host knows ([RECOVER-3]).
    package func isAhead(of newest: View) -> Bool { epoch > newest.epoch.rawValue }
}

/// What a daemon answers to `pool recover`, and to a peer that looks for the pool.
package struct RecoveryAnswer: Codable, Equatable, Sendable {
    /// The command that this host works for, and the step that it has completed; nil before its first.
    package var attempt: UInt32?
    package var done: RecoveryOrder.Step?
    /// Why the host cannot take part.
    package var obstacle: String?
    /// As in the host's `PoolConfiguration`.
    package var origin: UInt32 = 0
    package var recovery: PoolRecovery?
    package var configurationEpoch = 0
    package var statefile = ""
    /// The host is an armed member of an active pool, and has the statefile.
    package var isWorking = false
    /// The host is isolated, and so cannot stop its watchdog ([GATE-2]).
    package var isIsolated = false
    /// The host has abandoned its statefile, for any command.
    package var hasAbandoned = false
    /// The incarnation number that the host holds in this boot; 0 for none.
    package var heldNumber: UInt32 = 0
    /// As in the host's `StatefileMemory`.
    package var epoch: UInt64 = 0
    package var numbers: [UInt32] = []
    package var recordBytes: Int?

    package init() {}

    /// What a host with this configuration says about its pool.
    package init(of pool: PoolConfiguration, statefile: String) {
        (origin, recovery, configurationEpoch) = (pool.origin, pool.recovery, pool.epoch)
        self.statefile = statefile
    }
}

extension PoolConfiguration {
    /// How often the pool was recovered.
    package var recoveryCount: Int { recovery?.count ?? 0 }
}
