import DaemonAPI
import LivesetEngine
package import PoolModel

/// Names and descriptions of protocol values, for messages.
package enum ProtocolWords {
    package static func of(_ phase: HostPhase) -> String {
        switch phase {
        case .empty: "empty"
        case .joining: "joining"
        case .member: "member"
        case .leaving: "leaving"
        case .left: "left"
        case .fenced: "fenced"
        case .unguarded: "unguarded"
        case .quarantined: "quarantined"
        case .disabled: "disabled"
        }
    }

    static func of(_ state: PoolState) -> String {
        switch state {
        case .enabling: "enabling"
        case .active: "active"
        case .disabled: "disabled"
        }
    }

    static func word(_ reason: RemovalReason) -> String {
        switch reason {
        case .silent: "silent"
        case .partitioned: "partitioned"
        case .storageLost: "storage-lost"
        case .askedOut: "asked-out"
        case .left: "left"
        case .knownDead: "known-dead"
        case .formedWithout: "formed-without"
        }
    }

    package static func message(_ reason: RemovalReason) -> String {
        switch reason {
        case .silent:
            "nobody hears it, it does not write the statefile, and no host renews its lease [FAULT-1]"
        case .partitioned: "it is on the smaller side of a network partition [FAULT-2]"
        case .storageLost:
            "it is without storage for too long, or while the VMs of another host wait [FAULT-4]"
        case .askedOut: "the operator asked for it [FAULT-6]"
        case .left: "it leaves cleanly [LEAVE-1]"
        case .knownDead: "it is known dead already [FAULT-9]"
        case .formedWithout: "the pool forms again without it [JOIN-4]"
        }
    }

    static func word(_ reason: SelfFenceReason) -> String { SelfFenceWord(reason).rawValue }

    package static func message(_ reason: SelfFenceReason) -> String {
        switch reason {
        case .leaseExpired: "its lease ended: neither the statefile nor other hosts renewed it"
        case .removedFromView: "the pool has removed it from the members [VIEW-5]"
        case .stalledFeed: "too much time passed between the check of the lease and the feed [TIME-1]"
        case .watchdogUnavailable: "the watchdog could not be opened or fed"
        case .operatorRequest: "the operator asked for it"
        case .crashLoop: "the daemon crashed too often in a row"
        case .toolstackFailed: "XAPI failed, and a restart did not help"
        case .guestDiskLost: "a VM lost its disk here, and only a reset lets it restart elsewhere"
        case .guestWriteHung: "a write of a VM hung here, and only a reset lets it restart"
        }
    }

    static func word(_ clause: CertificateClause) -> String {
        switch clause {
        case .leaseExpiry: "DEAD-1"
        case .tombstone: "DEAD-2"
        case .newBoot: "DEAD-3"
        case .confirmedOff: "DEAD-4"
        case .operatorConfirmed: "DEAD-5"
        case .carriedByView: "carried-by-view"
        }
    }

    static func word(_ obstacle: JoinObstacle) -> String {
        switch obstacle {
        case .noStatefile: "no-statefile"
        case .lateWriteWait: "late-write-wait"
        case .notHeard: "not-heard"
        case .waitingForHosts: "waiting-for-hosts"
        case .notCertified: "not-certified"
        case .quarantined: "quarantined"
        case .poolDisabled: "pool-disabled"
        case .watchdog: "watchdog"
        case .olderVersion: "older-version"
        case .guestsFromBefore: "guests-from-before"
        case .otherIncarnation: "other-incarnation"
        case .earlierIncarnation: "earlier-incarnation"
        }
    }
}
