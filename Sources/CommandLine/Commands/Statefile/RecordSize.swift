import ArgumentParser
import StatefileLayout

/// The room for the pool record on a new statefile.
struct RecordSize: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Room for the pool record, 1MiB to 4MiB, if the statefile is large enough. 1MiB holds 10,000 VMs.",
            valueName: "size"
        )
    )
    var recordSize: MemorySize?

    /// Nil if the operator has not asked for a size.
    var bytes: Int? { recordSize.map { $0.mebibytes << 20 } }

    func validate() throws {
        guard let bytes, !StatefileGeometry.poolCopyLimits.contains(bytes) else { return }
        throw ValidationError("--record-size \(bytes >> 20)MiB is not between 1MiB and 4MiB")
    }
}
