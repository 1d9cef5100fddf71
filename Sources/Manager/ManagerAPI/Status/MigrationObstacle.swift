/// Why a VM cannot leave its host; each message is a sentence about the VM.
package enum MigrationObstacle: Codable, Explained {
    // The VM cannot run on another host at all.
    case boundByOperator, passedThrough(device: String), unknownState(place: String)

    // The VM can restart elsewhere, but it cannot migrate.
    /// `part` names an element of the definition that libvirt does not migrate.
    case definition(part: String)
    case localDisk(disk: String), sharedTPMState, sharedDirectory

    // The VM cannot migrate for the time being.
    case disksMoving(vm: String), blockJob, held(hold: Hold)
    case unlistedDisk(disk: String, images: [String]), unlistedOverlay(disk: String, overlay: String)
    case pausedByDiskError, pausedByOperator

    package var entry: (code: String, message: String) {
        switch self {
        case .boundByOperator: ("bound-by-operator", "the operator says that it is bound to its host")
        case .passedThrough(let device): ("passed-through", "it has a passed-through device, \(device)")
        case .unknownState(let place):
            ("unknown-state", "it may keep state in \(place), which this version of Holdfast cannot carry")
        case .definition(let part): ("definition", "it has a \(part)")
        case .localDisk(let disk): ("local-disk", "its disk \(disk) is not on a shared file system")
        case .sharedTPMState:
            (
                "shared-tpm-state",
                "its TPM state is on shared storage, where its swtpm cannot migrate; install swtpm 0.8"
                    + " or later and restart the VM, or use guest-state-directory instead"
            )
        case .sharedDirectory:
            (
                "shared-directory",
                "its shared directory migrates only with libvirt 10.5 and virtiofsd 1.11, or later ones"
            )
        case .disksMoving(let vm):
            ("disks-moving", "its disks are being moved; wait, or run 'holdfast vm move-disk \(vm) --cancel'")
        case .blockJob: ("block-job", "it has a block job; see 'virsh blockjob'")
        case .held(let hold): ("held", hold.description)
        case .unlistedDisk(let disk, let images):
            (
                "unlisted-disk",
                "its emulator writes to \(images.joined(separator: ", ")), but libvirt names \(disk); shut"
                    + " it down, and correct its disk with 'virsh edit'"
            )
        case .unlistedOverlay(let disk, let overlay):
            (
                "unlisted-overlay",
                "its emulator has opened \(overlay), an overlay of \(disk) that libvirt does not name"
            )
        case .pausedByDiskError: ("paused-by-disk-error", "a disk error has paused it")
        case .pausedByOperator: ("paused-by-operator", "somebody paused it: resume it, or stop it")
        }
    }
}

/// Why a migration was cancelled or has failed; each message is a sentence.
package indirect enum MigrationFailure: Codable, Explained {
    case cancelledByOperator, tooSlow(limitSeconds: Int), destinationShutsDown, sourceShutsDown, poolShutsDown
    case hostFailed(host: String), notPrepared(host: String), sourceLostVM, orderVoid, stopRequested
    /// What the source or the destination has reported.
    case reported(cause: OrderEnd)
    /// A failure that followed the cancellation of the migration.
    case afterCancellation(failure: MigrationFailure, cancellation: MigrationFailure)

    package var entry: (code: String, message: String) {
        switch self {
        case .cancelledByOperator: ("cancelled", "the operator cancelled it")
        case .tooSlow(let limit): ("too-slow", "it took longer than migration-limit = \(limit) s")
        case .destinationShutsDown: ("destination-shuts-down", "its destination shuts down")
        case .sourceShutsDown: ("source-shuts-down", "its host's shutdown cannot wait")
        case .poolShutsDown: ("pool-shuts-down", "the pool shuts down")
        case .hostFailed(let host): ("host-failed", "\(host) has failed")
        case .notPrepared(let host): ("not-prepared", "\(host) did not prepare for the migration")
        case .sourceLostVM: ("source-lost-vm", "its host lost it before the migration completed")
        case .orderVoid: ("order-void", "the order to prepare for it is void")
        case .stopRequested: ("stop-requested", "the VM is to be off")
        case .reported(let cause): ("reported", cause.description)
        case .afterCancellation(let failure, let cancellation):
            ("after-cancellation", "\(failure) (\(cancellation))")
        }
    }
}

/// What a VM shares with another VM or guest, although only one of them may have it.
package enum VMConflict: Codable, Explained {
    case noUUID, sameUUID(vm: String, uuid: String), sameFirmware(vm: String, path: String)
    /// The definition of `vm` has the disk; `alias` is its other path to it.
    case sameDisk(vm: String, disk: String, alias: String?)
    /// A guest has the disk open. `host` is set if the guest has no start order.
    case diskInUse(disk: String, guest: String, host: String?, isInPool: Bool)

    package var entry: (code: String, message: String) {
        switch self {
        case .noUUID: ("no-uuid", "its definition has no UUID")
        case .sameUUID(let vm, let uuid):
            ("same-uuid", "the VM '\(vm)' has the uuid \(uuid) already; give a copy a uuid of its own")
        case .sameFirmware(let vm, let path):
            (
                "same-firmware",
                "the VM '\(vm)' keeps its UEFI variables in \(path) already; name another file in <nvram>"
            )
        case .sameDisk(let vm, let disk, let alias):
            (
                "same-disk",
                "the VM '\(vm)' has the disk \(disk) already\(alias.map { " (as \($0))" } ?? ""), and two users"
                    + " would destroy it; use another disk, or mark it <shareable/> in both"
            )
        case .diskInUse(let disk, let guest, let host, let isInPool):
            (
                "disk-in-use",
                "the \(isInPool ? "VM" : "unmanaged guest") '\(guest)'\(host.map { " on \($0)" } ?? "") uses"
                    + " its disk \(disk), and two users would destroy it; stop one of them, or detach the disk"
            )
        }
    }
}

/// Why a move of disks has ended early; each message is a sentence.
package enum DiskMoveFailure: Codable, Explained {
    case switchedOff, cancelled(by: String), vmStarted, newHome, runEnded(host: String)
    case hostLeft(host: String), hostSilent(host: String)
    /// `error` is from the host's driver.
    case onHost(host: String, error: String)
    /// The master has refused a mirror, as it would refuse an operator's request.
    case mirrorRefused(refusal: String)

    package var entry: (code: String, message: String) {
        switch self {
        case .switchedOff: ("switched-off", "high availability was switched off")
        case .cancelled(let name): ("cancelled", "\(name) has cancelled it")
        case .vmStarted: ("vm-started", "the VM was started")
        case .newHome: ("new-home", "the VM has got another home")
        case .runEnded(let host): ("run-ended", "its run on \(host) has ended")
        case .hostLeft(let host): ("host-left", "\(host) has failed or left")
        case .hostSilent(let host): ("host-silent", "on \(host), the manager or libvirt does not answer")
        case .onHost(let host, let error): ("on-host", "on \(host), \(error)")
        case .mirrorRefused(let refusal): ("mirror-refused", refusal)
        }
    }
}
