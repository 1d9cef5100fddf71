/// What a VM is doing, and why.
///
/// It is never stored. Every host derives it from the pool record and the hosts' reports. Each message
/// continues a sentence about the VM, and a value named `error` is text from the VM's host.
package indirect enum VMStatus: Explained {
    case off, offHeld(cause: WaitReason), offWithEmulator(host: String), offUndefined(
        host: String,
        error: String
    )
    /// `failedStart` is set if the last start has failed.
    case waiting(cause: WaitReason, failedStart: RunEnd?)
    case awaitsHighAvailability
    /// The host has a start order; `hasRead` says that it knows.
    case ordered(host: String, hasRead: Bool)
    case starting(host: String), startDelayed(host: String, cause: StartDelay)
    case running(host: String), paused(host: String, error: String?), stopping(host: String)
    /// The guest has ended, but its last writes may not have.
    case lateWrites(host: String, error: String)
    case migrating(from: String, to: String), arriving(host: String)
    case migratingByHand(to: String, isPostCopy: Bool)
    case hostFailed(host: String), ended(host: String)

    // The VM's host may be running it.
    case hostNotFenced(host: String), hostNotReported(host: String), lastKnown(host: String)
    case hostSilent(host: String, last: VMStatus)

    /// The VM is not in the pool.
    case outside(host: String, isRunning: Bool)

    /// A `waiting` VM has the code and the details of its `WaitReason`.
    package var details: [String: String] {
        guard case .waiting(let cause, let failedStart) = self else { return labelledValues }
        return cause.details.merging(failedStart.map { ["failedStart": $0.description] } ?? [:]) { $1 }
    }

    package var entry: (code: String, message: String) {
        switch self {
        case .off: ("off", "is off")
        case .offHeld(let cause): ("off-held", "is off, and \(cause)")
        case .offWithEmulator(let host):
            ("off-with-emulator", "is off, but libvirt on \(host) has a paused emulator for it")
        case .offUndefined(let host, let error):
            ("off-undefined", "is off, and libvirt on \(host) does not define it: \(error)")
        case .waiting(let cause, let failedStart):
            (cause.entry.code, (failedStart.map { "is down because \($0); " } ?? "") + cause.description)
        case .awaitsHighAvailability: ("pool-inactive", "is started when high availability is on")
        case .ordered(let host, let hasRead):
            (
                "ordered",
                hasRead ? "\(host) has read its order to start it" : "\(host) was ordered to start it"
            )
        case .starting(let host): ("starting", "is being started on \(host)")
        case .startDelayed(let host, let cause): ("start-delayed", "\(host) waits: \(cause)")
        case .running(let host): ("running", "runs on \(host)")
        case .paused(let host, let error): ("paused", "\(error ?? "is paused") (on \(host))")
        case .stopping(let host): ("stopping", "is being stopped on \(host)")
        case .lateWrites(let host, let error): ("late-writes", "\(error) (from \(host))")
        case .migrating(let from, let to): ("migrating", "moves from \(from) to \(to)")
        case .arriving(let host): ("arriving", "comes to \(host)")
        case .migratingByHand(let host, let isPostCopy):
            (
                "migrating-by-hand",
                "is being migrated by hand to \(host)"
                    + (isPostCopy ? " with post-copy, and needs both of its emulators" : "")
            )
        case .hostFailed(let host): ("host-failed", "is down, because \(host) has failed")
        case .ended(let host): ("ended", "no longer runs on \(host)")
        case .hostNotFenced(let host): ("host-not-fenced", "\(host) does not report, and is not fenced yet")
        case .hostNotReported(let host):
            ("host-not-reported", "\(host) has not reported since the pool last changed")
        case .lastKnown(let host): ("last-known", "was last known on \(host)")
        case .hostSilent(let host, let last):
            ("host-silent", "\(host) does not report; when it last did: \(last)")
        case .outside(let host, let isRunning):
            ("outside", "\(isRunning ? "runs" : "is defined") on \(host), outside the pool")
        }
    }
}

/// Something that the operator should know about a VM besides its status; each message is a sentence.
package enum VMRemark: Explained {
    case guestError(error: String), agentMissing, notReady, held(holds: [Hold])
    case uplinkLost(network: String), migrationFailed(cause: MigrationFailure), undefined(error: String)
    case migrationWaits(cause: WaitReason), mediumMissing(media: String)
    case disksMoving(target: String, progress: String)

    package var entry: (code: String, message: String) {
        switch self {
        case .guestError(let error): ("guest-error", "it \(error)")
        case .agentMissing: ("agent-missing", "its guest agent has never answered")
        case .notReady: ("not-ready", "it is not ready yet")
        case .held(let holds): ("held", "it would not be restarted: \(holds.reason ?? "")")
        case .uplinkLost(let network): ("uplink-lost", "\(network) has lost its uplink there")
        case .migrationFailed(let cause): ("migration-failed", "its last migration failed: \(cause)")
        case .undefined(let error): ("undefined", "libvirt does not define it: \(error)")
        case .migrationWaits(let cause):
            cause.preventsMigration
                ? ("cannot-leave", "it cannot leave: \(cause)")
                : ("migration-waits", "it is to move, and waits: \(cause)")
        case .mediumMissing(let media): ("medium-missing", "its drive lacks \(media)")
        case .disksMoving(let target, let progress):
            ("disks-moving", "its disks move to \(target): \(progress)")
        }
    }
}

/// How a VM's last start order has ended; each message is a sentence.
package enum RunEnd: Codable, Explained {
    case hostLost(host: String, cause: HostFailure.Cause)
    case left(host: String), cancelled(host: String), vanished(host: String), void(
        host: String,
        order: String
    )
    case startFailed(host: String, report: OrderEnd), stopped(host: String, report: OrderEnd)
    case crashed(host: String, report: OrderEnd), shutDown(host: String, report: OrderEnd, restarts: Bool)
    case evacuated(host: String, isShutdown: Bool)

    package var entry: (code: String, message: String) {
        switch self {
        case .hostLost(let host, let cause): ("host-lost", "\(host) \(cause.words)")
        case .left(let host): ("left", "it no longer runs on \(host)")
        case .cancelled(let host): ("cancelled", "its start on \(host) was cancelled before it began")
        case .vanished(let host): ("vanished", "\(host) reports that it no longer runs it")
        case .void(let host, let order):
            ("void", "the pool changed before \(host) had started it, so order \(order) is void")
        case .startFailed(let host, let report): ("start-failed", "its start failed on \(host): \(report)")
        case .stopped(let host, let report): ("stopped", "on \(host): \(report)")
        case .crashed(let host, let report): ("crashed", "it ended on \(host): \(report)")
        case .shutDown(let host, let report, let restarts):
            (
                "shut-down",
                "its guest shut itself down on \(host): \(report)"
                    + (restarts ? "; \(GuestShutdownRule.agentRemark)" : "")
            )
        case .evacuated(let host, let isShutdown):
            ("evacuated", "it was stopped for the \(isShutdown ? "shutdown" : "maintenance") of \(host)")
        }
    }
}
