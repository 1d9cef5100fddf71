package import PoolModel

/// A statefile's address and access settings, from the configuration or the command line.
package struct StatefileSource: Sendable, Equatable, CustomStringConvertible {
    package var address: StatefileAddress
    /// How long a write of a former incarnation may still land, if the operator set it.
    package var lateWriteWait: TimeSpan?
    /// This host's iSCSI initiator name, unique in the storage network.
    ///
    /// The default is the name in /etc/iscsi/initiatorname.iscsi, or else one derived from `hostName`.
    package var initiatorName: String?
    /// This host's name in the host table, where it is known.
    package var hostName: String?
    /// This host's row, where the pool configuration gives it instead of the header.
    package var hostRow: Int?
    /// NFS: where this host keeps the number of its last run, which names the files that a run writes.
    package var stateDirectory: String?
    /// iSCSI: the file that holds the CHAP secrets, readable for its owner only.
    package var chapFile: String?

    package init(_ address: StatefileAddress) { self.address = address }

    /// The file or device at `path`.
    package init(path: String) { self.init(.path(path)) }

    /// The address; it holds no secret.
    package var description: String { "\(address)" }

    /// How long a write through the kernel may still land after it failed or the host was reset.
    package func lateWriteWait(_ facts: DeviceFacts) -> TimeSpan {
        if let lateWriteWait { return lateWriteWait }
        return facts.kind == .block || facts.mayRepeatWrites ? .seconds(60) : .zero
    }

    /// Why a process that starts now would wait without end for writes of its former run ([VIEW-3]).
    ///
    /// `down` names the portals that the running process does not reach. It is nil if there is no such wait.
    package func restartObstacle(down: [String]) -> String? {
        guard case .iscsi(let target) = address, lateWriteWait == nil, target.portals.count > 1,
            let portal = target.portals.map({ "\($0)" }).first(where: down.contains)
        else { return nil }
        return
            "the portal \(portal) does not answer, and a restarted service could not use the statefile before it"
            + " does; repair it, or see 'A portal that is gone for good' in OPERATING"
    }

    /// What bounds the writes of this host's former lives on a device with these facts.
    package func formerWritesBound(_ facts: DeviceFacts) -> FormerWritesBound {
        switch facts.kind {
        case .file, .block: .sinceBoot(lateWriteWait(facts))
        case .iscsi: .untilTakenOver(orAfter: lateWriteWait)
        // A stalled server has no time bound. A run with its own file does not need to wait for it.
        case .nfs: .untilTakenOver(orAfter: nil)
        case .rados: .untilBlocklisted
        }
    }
}

/// What a device is opened for, and by whom.
package struct StatefileUse: Sendable {
    /// The user of the device; each has its own sessions, so that none ends another's.
    package enum Purpose: UInt16, Sendable {
        /// The rounds of the daemon.
        case rounds = 1
        /// The pool records of the manager.
        case records = 2
        /// A tool, or a first look.
        case tool = 3
    }

    package var access: DeviceAccess
    package var purpose: Purpose
    /// The usual timeout of one request, after which the path counts as failed.
    package var timeout: TimeSpan
    /// The size with which a missing file is created; nil if the file must exist.
    package var createByteCount: Int?

    package init(
        _ access: DeviceAccess,
        _ purpose: Purpose,
        timeout: TimeSpan = ToolTimeouts.span,
        createByteCount: Int? = nil
    ) {
        self.access = access
        self.purpose = purpose
        self.timeout = timeout
        self.createByteCount = createByteCount
    }
}
