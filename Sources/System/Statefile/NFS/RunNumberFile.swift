import LinuxPlatform

/// Stores the number of this host's last NFS run on the host's own disk.
///
/// The number is synced before use. Two runs therefore never share one, even if the server does not list the
/// last run's file yet.
struct RunNumberFile: Sendable {
    private let file: OwnFile

    /// The record of one kind of run files, in the host's state directory.
    init(directory: String, part: RunPart) {
        file = OwnFile(
            directory: directory,
            name: "nfs-run-\(part.directoryName)",
            kind: "holdfast-nfs-run 1",
            keepsSpare: true
        )
    }

    /// The last number written; 0 if it is missing or unreadable.
    ///
    /// The server's directory alone then determines the number, after old temporary files are removed
    /// (`RunFileStart`).
    func read() -> UInt64 {
        guard let pairs = try? file.read() else { return 0 }
        return pairs["run"].flatMap { UInt64($0) } ?? 0
    }

    /// Writes and syncs the number; a failure is ignored, and has the same effect as a lost file.
    func keep(_ run: UInt64) { try? file.write([("run", "\(run)")]) }
}
