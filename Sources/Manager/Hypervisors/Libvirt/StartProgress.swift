import LinuxPlatform
import Mounts
import PoolModel

/// Tells a start that works from one that hangs.
struct StartProgress {
    /// What a slow start is doing.
    enum Work: String {
        case disks = "QEMU is reading or writing its files"
        case memory = "QEMU is getting its memory"
        case nfs = "it may wait for its NFS server, which opens no file during its grace period"
    }

    /// When the emulator last did something, or else when the start began.
    private(set) var at: MonotonicInstant
    private(set) var work: Work?
    private let begunAt: MonotonicInstant
    private let isOnNFS: Bool
    private var last: (at: MonotonicInstant, bytes: Int, pages: Int)

    /// A healthy start is over within this time.
    private static let usualTime = TimeSpan.seconds(5)

    /// Looks only at the mount table, so it does not block.
    init(disks: [String] = [], now: MonotonicInstant) {
        let table = disks.isEmpty ? nil : try? MountTable()
        isOnNFS = disks.contains { table?.mount(holding: $0)?.type.hasPrefix("nfs") == true }
        (at, begunAt, last) = (now, now, (now, 0, 0))
    }

    /// How long the start may stand still.
    ///
    /// After a restart of Linux 6.12's NFS server, an open waited for 106 s.
    var limit: TimeSpan { .seconds(isOnNFS ? 240 : 60) }

    /// `process` finds the emulator.
    ///
    /// Processor time does not count, because a hung emulator can spin.
    mutating func look(now: MonotonicInstant, process: () -> ProcessIdentity?) {
        guard now - begunAt > Self.usualTime, now - last.at >= .seconds(2) else { return }
        let directory = process().map { "/proc/\($0.pid)" }
        let counters = directory.map { HostProbe.lines($0 + "/io") } ?? []
        let sizes = directory.flatMap { SmallFile.firstLine(of: $0 + "/statm") }?.split(separator: " ") ?? []
        record(
            bytes: counters.prefix(2).reduce(0) { $0 + (Int($1.filter(\.isNumber)) ?? 0) },
            pages: sizes.dropFirst().first.flatMap { Int($0) } ?? 0,
            now: now
        )
    }

    /// Takes what the emulator has read and written, and how many pages it has.
    mutating func record(bytes: Int, pages: Int, now: MonotonicInstant) {
        // Ignore a few bytes, which timers and the monitor move even in an idle emulator.
        let (hasMoved, hasGrown) = (bytes - last.bytes >= 4096, pages > last.pages)
        if hasMoved || hasGrown {
            if last.pages > 0 { work = hasMoved ? .disks : .memory }
            at = now
        } else if isOnNFS, now - at > Self.usualTime {
            work = .nfs
        }
        last = (now, bytes, max(pages, last.pages))
    }
}
