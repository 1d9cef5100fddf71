/// The disks that a VM's guest wrote last, and those that it has left for them ([OWN-5]).
///
/// Only a running guest and the operator change it. A stored definition does not: it can be an old file.
package struct DiskTrail: Codable, Hashable, Sendable {
    /// Sorted.
    package private(set) var written: [String]
    /// Oldest first.
    package private(set) var left: [String] = []
    /// Grows with each change, so that a late report cannot undo a newer one.
    package private(set) var serial = 0

    /// How many left disks are kept; a backup tool can leave a new overlay every hour.
    private static let limit = 32

    /// The trail of a VM that has never changed its disks.
    package init(_ needs: GuestNeeds?) { written = needs?.writtenDisks.sorted() ?? [] }

    /// Follows a guest that writes `open`, and whose next start would have `needs`.
    package mutating func follow(open: Set<String>, needs: GuestNeeds?) {
        let defined = needs?.writtenDisks ?? []
        let former = self
        // A disk that was only unplugged has no newer copy.
        if !open.isSubset(of: written) { left += written.filter { !defined.contains($0) } }
        left.removeAll(where: open.contains)
        // The first disks are those of the oldest definitions, and the last ones those of the newest.
        while left.count > DiskTrail.limit { left.remove(at: DiskTrail.limit / 2) }
        written = open.union(defined.intersection(written)).sorted()
        if self != former { serial += 1 }
    }

    /// The operator has named these disks as the right ones.
    package mutating func accept(_ disks: [String]) {
        guard left.contains(where: disks.contains) else { return }
        left.removeAll(where: disks.contains)
        serial += 1
    }

    /// This trail, or `other` if that is newer.
    package func newest(_ other: DiskTrail?) -> DiskTrail {
        other.flatMap { $0.serial > serial ? $0 : nil } ?? self
    }

    /// What forbids a boot with `needs`; an old disk beside all current ones is only one more disk.
    package func holds(booting needs: GuestNeeds?) -> [Hold] {
        guard let defined = needs?.writtenDisks else { return [] }
        let missing = written.filter { !defined.contains($0) }
        guard !missing.isEmpty else { return [] }
        return left.filter(defined.contains).map { .leftDisk(disk: $0, successors: missing) }
    }
}

extension GuestNeeds {
    package var writtenDisks: Set<String> { Set((disks ?? [:]).filter { $0.value != .read }.keys) }
}
