package import DaemonAPI

/// One time that a host dropped out of the pool without leaving it in order.
package struct HostFailure: Codable, Hashable, Sendable {
    package enum Cause: String, Codable, CaseIterable, Sendable {
        /// Nothing more is known until the host is back.
        case silent
        /// The host has booted since, and knows of no fence.
        case crashed
        case cutOff = "cut-off"
        case partitioned
        case storageLost = "storage-lost"
        case guestDiskLost = "guest-disk-lost"
        case guestWriteHung = "guest-write-hung"
        case operatorRequest = "operator-request"
        case daemonStalled = "daemon-stalled"
        case daemonCrashed = "daemon-crashed"
        case watchdogFailed = "watchdog-failed"
        /// The host has booted since, and was fenced for a reason that reached no other host.
        case fenced
    }

    /// Tells the failure from all other failures of the pool.
    package var number: UInt64 = 0
    package var host: String
    /// The incarnation that has ended.
    package var incarnation: UInt32
    package var cause: Cause
    package var began: TimeRange
    /// What the host wrote to the statefile as it fenced itself; nil if it wrote nothing.
    package var fenceReason: String?
    /// When the host was a member again, in seconds since 1970; nil until then.
    package var backAt: Int64?

    package init(host: String, incarnation: UInt32, cause: Cause, began: TimeRange) {
        (self.host, self.incarnation, self.cause, self.began) = (host, incarnation, cause, began)
    }
}

extension HostFailure.Cause {
    /// Picks the cause; the host's reason for its self-fence wins over the pool's reason for the removal.
    package init(fence: SelfFenceWord?, removal: RemovalWord?, hasStayedUp: Bool = false) {
        self =
            switch (fence, removal) {
            case (.guestDiskLost, _): .guestDiskLost
            case (.guestWriteHung, _): .guestWriteHung
            case (.stalledFeed, _): .daemonStalled
            case (.crashLoop, _): .daemonCrashed
            case (.watchdogUnavailable, _): .watchdogFailed
            case (.operatorRequest, _), (_, .askedOut): .operatorRequest
            case (_, .partitioned): .partitioned
            case (_, .storageLost): .storageLost
            case (.leaseExpired, _), (.removedFromView, _): .cutOff
            case (.toolstackFailed, _): .fenced
            case (nil, _): hasStayedUp ? .cutOff : .silent
            }
    }

    /// `silent` if this host has not seen the loss.
    package init(_ loss: LossReport?) {
        self.init(fence: loss?.fence, removal: loss?.removal, hasStayedUp: loss?.hasStayedUp == true)
    }

    /// Completes a sentence that begins with the host's name.
    package var words: String {
        switch self {
        case .silent: "stopped answering"
        case .crashed: "lost power, crashed or was reset"
        case .cutOff: "was cut off from its storage and from other hosts"
        case .partitioned: "lost the network to the other hosts"
        case .storageLost: "was without its storage for too long"
        case .guestDiskLost: "lost the storage of a VM, and reset itself"
        case .guestWriteHung: "had a write of a VM that hung, and reset itself"
        case .operatorRequest: "was fenced or shut down by an operator"
        case .daemonStalled: "stood still for too long, and reset itself"
        case .daemonCrashed: "had a daemon that kept crashing, and reset itself"
        case .watchdogFailed: "could not use its watchdog, and reset itself"
        case .fenced: "was cut off or hung, and reset itself"
        }
    }
}
