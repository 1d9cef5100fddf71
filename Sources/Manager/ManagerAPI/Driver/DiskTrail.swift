/// The disks that a VM's guest wrote last, and the disks that it wrote before them ([OWN-5]).
///
/// Only a running guest and the operator change the trail. A stored definition does not, as it can be old.
package struct DiskTrail: Codable, Hashable, Sendable {
    /// A disk that the VM no longer writes.
    package struct LeftDisk: Codable, Hashable, Sendable {
        package let disk: String
        /// The disks that have the data now, sorted; empty if the disk was only taken out of the definition.
        package fileprivate(set) var successors: [String]
        /// When a master learnt that the VM left the disk, in seconds since 1970; nil until then.
        package fileprivate(set) var at: Int64?
    }

    /// Sorted.
    package private(set) var written: [String]
    /// Oldest first.
    package private(set) var left: [LeftDisk] = []
    /// Grows with each change, so that a late report cannot undo a newer one.
    package private(set) var serial = 0
    /// The latest `LeftDisk.at` of the disks for which `left` has no room any more.
    package private(set) var forgottenAt: Int64?

    /// How many left disks are kept; a backup tool can leave a new overlay every hour.
    private static let limit = 32

    /// The trail of a VM that has never changed its disks.
    package init(_ needs: GuestNeeds?) { written = needs?.writtenDisks.sorted() ?? [] }

    /// Follows a guest that writes `open`.
    ///
    /// A disk that is only plugged in or unplugged changes nothing that is known of the left ones.
    package mutating func update(open: Set<String>) {
        guard open != Set(written) else { return }
        let closed = written.filter { !open.contains($0) }
        let opened = open.subtracting(written)
        written = open.sorted()
        serial += 1
        guard !closed.isEmpty, !opened.isEmpty else { return }
        // A disk no longer counts as left once the guest goes back to it, as in a block commit.
        left.removeAll { opened.contains($0.disk) && $0.successors.contains(where: closed.contains) }
        left.removeAll { closed.contains($0.disk) }
        for index in left.indices where left[index].successors.contains(where: closed.contains) {
            left[index].successors = opened.union(left[index].successors).subtracting(closed).sorted()
        }
        left += closed.map { LeftDisk(disk: $0, successors: opened.sorted()) }
        trim()
    }

    /// Notes disks that a new definition lacks, so that none of them is taken for a newer one.
    package mutating func retire(_ disks: Set<String>) {
        left += disks.subtracting(left.map(\.disk)).sorted().map { LeftDisk(disk: $0, successors: []) }
        trim()
    }

    /// Drops disks from the middle of `left`, to keep the disks of the oldest and the newest definitions.
    private mutating func trim() {
        while left.count > DiskTrail.limit {
            let at = left.remove(at: DiskTrail.limit / 2).at
            forgottenAt = [forgottenAt, at].compactMap(\.self).max()
        }
    }

    /// Gives the time to the left disks that have none yet.
    package mutating func date(at wallSeconds: Int64) {
        for index in left.indices where left[index].at == nil { left[index].at = wallSeconds }
    }

    /// Whether the VM has left this file, which was last written at `modified`, in seconds since 1970.
    package func hasLeft(_ disk: String, modified: Int64) -> Bool {
        left.contains { $0.disk == disk && modified <= $0.at ?? .min }
    }

    /// The operator has named these disks as the right ones.
    package mutating func accept(_ disks: [String]) {
        guard left.contains(where: { disks.contains($0.disk) }) else { return }
        left.removeAll { disks.contains($0.disk) }
        serial += 1
    }

    /// This trail, or `other` if that is newer.
    package func newest(_ other: DiskTrail?) -> DiskTrail {
        other.flatMap { $0.serial > serial ? $0 : nil } ?? self
    }

    /// What forbids a boot with `needs`.
    package func holds(booting needs: GuestNeeds?) -> [Hold] {
        guard let defined = needs?.writtenDisks else { return [] }
        return holds(writing: defined.contains)
    }

    /// What forbids a boot that writes the disks for which `isWritten` is true.
    ///
    /// An old disk is allowed if the boot also writes its successors.
    package func holds(writing isWritten: (String) -> Bool) -> [Hold] {
        left.filter { isWritten($0.disk) }.compactMap { old in
            let missing = old.successors.filter { !isWritten($0) }
            return missing.isEmpty ? nil : .leftDisk(disk: old.disk, successors: missing)
        }
    }
}

extension GuestNeeds {
    package var writtenDisks: Set<String> { Set((disks ?? [:]).filter { $0.value != .read }.keys) }
}
