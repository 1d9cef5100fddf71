import CLibvirt
package import ManagerAPI

/// A domain that is active on a host: libvirt's word for a guest.
package struct LibvirtDomain: Hashable, Sendable {
    package enum State: String, Hashable, Sendable {
        /// The domain's processors run, or wait for something.
        case running
        /// The domain is paused until somebody resumes it.
        case paused
        /// The domain was asked to shut down, or does so by itself.
        case shuttingDown = "shutting down"
        /// The domain crashed and is kept for inspection.
        case crashed
    }
    /// The domain's name, unique on the host.
    package var name: String
    /// The domain's identity, the same on every host.
    package var uuid: String
    /// The number of this run on this host.
    package var id: Int32
    package var state: State
    /// The domain is being received from another host.
    package var isIncoming: Bool
    /// The most memory that the domain may take, in MiB.
    package var memoryMiB: Int
    /// Nil also while libvirt has paused the domain for work of its own, such as a snapshot.
    package var pause: Guest.Pause?
    /// Set while the other end of a migration may run.
    package var migration: Guest.Migration?
    /// libvirt keeps a definition of the domain.
    package var isPersistent = false

    package init(
        name: String,
        uuid: String,
        id: Int32,
        state: State,
        isIncoming: Bool = false,
        memoryMiB: Int = 0
    ) {
        self.name = name
        self.uuid = uuid
        self.id = id
        self.state = state
        self.isIncoming = isIncoming
        self.memoryMiB = memoryMiB
    }
}

/// A definition that libvirt keeps on a host and starts by itself when the host boots.
package struct AutostartedDomain: Hashable, Sendable {
    package let name: String
    package let uuid: String
}

/// How a domain ended, which libvirt reports only once.
package struct DomainEnding: Hashable, Sendable {
    package let uuid: String
    package let how: How

    /// How a run ended.
    package enum How: String, Sendable {
        /// The domain was shut down from inside, or through its guest agent.
        case shutDown = "shut itself down"
        /// The domain shut down after somebody had pressed its power button.
        case switchedOff = "was shut down by somebody through libvirt"
        case watchdog = "was shut down by its watchdog"
        case destroyed = "was ended by somebody through libvirt"
        case crashed = "crashed"
        /// The domain runs on another host now, or may.
        case migrated = "was handed over to another host"
        /// The domain's memory was saved to a file.
        case saved = "was saved to a file"
        case failed = "ended because its emulator did"
        case unknown = "ended, and libvirt did not say how"
    }

    static func how(detail: Int32) -> How {
        switch virDomainEventStoppedDetailType(rawValue: UInt32(bitPattern: detail)) {
        case VIR_DOMAIN_EVENT_STOPPED_SHUTDOWN: .shutDown
        case VIR_DOMAIN_EVENT_STOPPED_DESTROYED, VIR_DOMAIN_EVENT_STOPPED_FROM_SNAPSHOT: .destroyed
        case VIR_DOMAIN_EVENT_STOPPED_CRASHED: .crashed
        case VIR_DOMAIN_EVENT_STOPPED_MIGRATED: .migrated
        case VIR_DOMAIN_EVENT_STOPPED_SAVED: .saved
        case VIR_DOMAIN_EVENT_STOPPED_FAILED: .failed
        default: .unknown
        }
    }
}

package enum DomainEvent: Sendable {
    case ended(DomainEnding)
    /// The guest was given an I/O error, instead of being paused.
    case diskError(uuid: String)
    /// A disk error has paused the guest.
    case diskPause(uuid: String, isFull: Bool)
    /// Somebody has defined or edited the domain.
    case defined(uuid: String)
    case undefined(uuid: String)
    /// The end that follows has this cause, if libvirt calls it a shutdown; nil withdraws the hint.
    case hint(uuid: String, DomainEnding.How?)
    case changed(uuid: String)
}
