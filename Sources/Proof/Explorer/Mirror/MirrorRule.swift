/// Decides which of two DRBD copies may be used (exhaustive.md).
///
/// No shipped program has mirrors yet.
package struct MirrorRule: Hashable, Sendable {
    /// The search must find a violation without any one of these.
    enum Clause: CaseIterable, Sendable {
        /// A host goes on alone only after the record names it.
        case recordFirst
        /// The record never passes from one host straight to the other.
        case compareAndSet
        /// Only a disk that is UpToDate goes on alone.
        case upToDateOnly
        /// "Both are current" is void if a host has gone on alone since its author read the record.
        case serialNumber
        /// A frozen host that has lost gives up its disk, and never resumes its writes.
        case loserDetaches
        /// A host cancels the migration of its guest before it goes on alone.
        case migrationCancelled
        /// Each start and each arrival promotes anew, because a primary may not have noticed a cut yet.
        case freshPromotion
        /// A host without a disk does not connect.
        case diskBeforeLink
        /// A blank disk is attached only while the record names the peer, whose disk is UpToDate.
        case blankDiskWaits
    }

    /// DRBD's states of a disk; Outdated is left out, because it allows less than Consistent.
    enum Disk: Hashable, Sendable { case upToDate, consistent, inconsistent, diskless }

    let without: Clause?

    func has(_ clause: Clause) -> Bool { without != clause }

    /// Whether the fence handler asks the pool to name its host.
    func asksToGoAlone(disk: Disk, isMigrating: Bool) -> Bool {
        (disk == .upToDate || disk == .consistent && !has(.upToDateOnly))
            && !(isMigrating && has(.migrationCancelled))
    }

    /// Whether the master names `host`; `holder` is nil while the record calls both copies current.
    func grants(_ host: Int, holder: Int?) -> Bool { holder ?? host == host || !has(.compareAndSet) }

    func connects(_ disk: Disk) -> Bool { disk != .diskless || !has(.diskBeforeLink) }

    func attachesBlankDisk(peer: Disk, isPeerNamed: Bool) -> Bool {
        peer == .upToDate && isPeerNamed || !has(.blankDiskWaits)
    }
}
