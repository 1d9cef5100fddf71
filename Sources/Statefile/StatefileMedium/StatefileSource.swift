package import PoolModel

/// Where a statefile lies and with what it may be reached: what the configuration or the command line says.
package struct StatefileSource: Sendable, Equatable, CustomStringConvertible {
    /// Where.
    package var address: StatefileAddress
    /// How long a write of a former life may still land, where the operator stated it.
    package var lateWriteWait: TimeSpan?
    /// iSCSI: the name by which this host logs in, unique in the storage network; nil: the one of this host's
    /// kernel initiator (/etc/iscsi/initiatorname.iscsi), else one derived from `hostName`.
    package var initiatorName: String?
    /// This host's name in the host table, where it is known.
    package var hostName: String?
    /// NFS: where this host keeps the number of its last run, which names the files that a run writes.
    package var stateDirectory: String?
    /// iSCSI: the file that holds the CHAP secrets, readable for its owner only.
    package var chapFile: String?

    /// The statefile at `address`.
    package init(_ address: StatefileAddress) { self.address = address }

    /// The file or device at `path`.
    package init(path: String) { self.init(.path(path)) }

    /// The address; it holds no secret.
    package var description: String { "\(address)" }

    /// For how long the kernel's storage may hold a write back that it reported as failed, or that was under
    /// way at a reset.
    package func lateWriteWait(_ facts: DeviceFacts) -> TimeSpan {
        if let lateWriteWait { return lateWriteWait }
        return facts.kind == .block || facts.mayRepeatWrites ? .seconds(60) : .zero
    }

    /// What bounds the writes of this host's former lives on a device with these facts.
    package func formerWritesBound(_ facts: DeviceFacts) -> FormerWritesBound {
        switch facts.kind {
        case .file, .block: .sinceBoot(lateWriteWait(facts))
        case .iscsi: .untilTakenOver(orAfter: lateWriteWait)
        // No time bounds a server that stands still; a run that has a file of its own need not wait for it.
        case .nfs: .untilTakenOver(orAfter: nil)
        }
    }
}

/// What a device is opened for, and by whom.
package struct StatefileUse: Sendable {
    /// Who it is that opens it: each keeps sessions of its own, so that none ends another's.
    package enum Purpose: UInt16, Sendable {
        /// The rounds of the daemon.
        case rounds = 1
        /// The pool records of the manager.
        case records = 2
        /// A tool, or a first look.
        case tool = 3
    }

    /// What may be done.
    package var access: DeviceAccess
    /// By whom.
    package var purpose: Purpose
    /// How long one request usually may take; what is longer counts as a failed way.
    package var patience: TimeSpan
    /// With how many bytes a file is made that is not there yet; nil: it must be there.
    package var createByteCount: Int?

    /// The use with this access and purpose.
    package init(
        _ access: DeviceAccess,
        _ purpose: Purpose,
        patience: TimeSpan = ToolPatience.span,
        createByteCount: Int? = nil
    ) {
        self.access = access
        self.purpose = purpose
        self.patience = patience
        self.createByteCount = createByteCount
    }
}
