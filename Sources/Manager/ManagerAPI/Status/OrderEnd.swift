/// Why a start order has ended, as its host reports it.
///
/// A value named `error` is text from the driver, usually in libvirt's words.
package enum OrderEnd: Codable, Explained {
    case reported(error: String)
    /// An operator has stopped the guest through the hypervisor.
    case destroyed(error: String)
    case unseen, hostShutsDown

    // The start has failed.
    case areaDamaged, definitionDamaged, arrivalCancelled, timedOut(seconds: Int, delay: StartDelay?)
    /// The start could have destroyed the guest's data.
    case held(hold: Hold)

    // The migration has failed.
    case migrationCancelled(cancellation: MigrationFailure), migrationHeld(holds: [Hold])

    // The host has killed the guest.
    case writesBanned(error: String), diskHung(disk: String), diskLost(disk: String, seconds: Int)
    case postCopyBroken, oldCopy, openFileFails, agentSilent(seconds: Int)

    /// Whether the restart that follows counts against the VM's `restart-budget`.
    package var usesRestartBudget: Bool {
        switch self {
        case .openFileFails, .agentSilent: true
        default: false
        }
    }

    package var entry: (code: String, message: String) {
        switch self {
        case .reported(let error): ("reported", error)
        case .destroyed(let error): ("destroyed", error)
        case .unseen: ("unseen", "is gone, and nobody saw how it ended")
        case .hostShutsDown: ("host-shuts-down", "this host shuts down")
        case .areaDamaged:
            ("area-damaged", "this host's record area was damaged, so the order is not trusted")
        case .definitionDamaged:
            (
                "definition-damaged",
                "its definition in the pool record is damaged; release it, and protect it again"
            )
        case .arrivalCancelled: ("arrival-cancelled", "its move to this host was cancelled")
        case .timedOut(let seconds, let delay):
            (
                "timed-out",
                "it did not start within \(seconds) s: \(delay?.description ?? "no reason is known")"
            )
        case .held(let hold): ("held", hold.description)
        case .migrationCancelled(let cancellation): ("migration-cancelled", cancellation.description)
        case .migrationHeld(let holds): ("migration-held", holds.reason ?? "")
        case .writesBanned(let error):
            ("writes-banned", "was killed because \(error), so it could never write again")
        case .diskHung(let disk): ("disk-hung", "was killed because this host's disk below \(disk) hangs")
        case .diskLost(let disk, let seconds):
            ("disk-lost", "was killed because only this host had lost \(disk), for \(seconds) s")
        case .postCopyBroken:
            (
                "post-copy-broken",
                "was killed because it has lost a part of its memory in a post-copy migration"
            )
        case .oldCopy: ("old-copy", "was killed here because it has migrated, and this copy is old")
        case .openFileFails:
            ("open-file-fails", "was killed because its disk works again, but not through its open file")
        case .agentSilent(let seconds):
            ("agent-silent", "was killed because its guest agent was silent for \(seconds) s")
        }
    }
}
