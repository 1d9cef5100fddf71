/// How full the pool record is.
package struct RecordCapacity: Codable, Sendable, Equatable {
    package var vmCount: Int
    /// About how many VMs fit in all, if further ones are like the present ones.
    package var vmLimit: Int
    /// At 100 the pool takes no further VM; there is a reserve beyond that for changes.
    package var percentUsed: Int

    /// What is kept for a VM besides its definition, in bytes: its state, twice over because all VMs may
    /// change in one write, and its part of the host's report.
    package static let stateBytes = 200
    /// What a definition of `virt-install` takes among many, in bytes (measured in LargeRecordTests).
    package static let usualDefinitionBytes = 140
    package static let remedy =
        "move the pool to a larger statefile with 'holdfast statefile move PLACE --record-size 4MiB'"

    /// The part of a record area that new VMs may fill.
    package static func limitBytes(ofArea bytes: Int) -> Int { bytes / 8 * 7 }

    /// Estimates the room; while there are too few VMs to measure, each further VM counts as `usualBytes`.
    package init(
        vmCount: Int,
        usedBytes: Int,
        areaBytes: Int,
        usualBytes: Int = stateBytes + usualDefinitionBytes
    ) {
        let limit = max(RecordCapacity.limitBytes(ofArea: areaBytes), 1)
        self.vmCount = vmCount
        percentUsed = usedBytes * 100 / limit
        let each = percentUsed >= 20 && vmCount > 0 ? max(usedBytes / vmCount, 1) : usualBytes
        vmLimit = vmCount + max(limit - usedBytes, 0) / each
    }

    /// The limit with two significant digits, such as "about 1300 VMs".
    package var limitDescription: String {
        var unit = 1
        while vmLimit / unit >= 100 { unit *= 10 }
        return "about \(max(vmLimit / unit * unit, vmCount)) VMs"
    }

    /// The warning that the record is nearly full; nil below 80 %.
    package var warning: String? {
        guard percentUsed >= 80 else { return nil }
        return
            "the pool record is \(percentUsed) % full, and takes no further VM at 100 %; \(RecordCapacity.remedy)"
    }
}
