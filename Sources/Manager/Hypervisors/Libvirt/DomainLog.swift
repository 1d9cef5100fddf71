import Foundation

/// What libvirt's log of a domain says about the end of its last emulator.
///
/// libvirt sends an event only once, and forgets a transient domain at its end. The log is all that is left
/// for a manager that was down.
enum DomainLog: Equatable {
    case migrated
    /// It has ended on this host.
    case ended
    /// A migration has begun, and the log has no outcome.
    case migrating
    case silent
    /// libvirt could not have written a line.
    case unusable

    private static let folder = "/var/log/libvirt/qemu"
    private static let tailBytes: UInt64 = 256 << 10

    /// Reads the lines from `since` on, in seconds since 1970.
    init(text: String, since: Int64) {
        let first = Date(timeIntervalSince1970: Double(since)).ISO8601Format().replacing("T", with: " ")
            .prefix(19)
        self = .silent
        for line in text.split(separator: "\n") where line.prefix(19) >= first {
            // libvirt's own lines begin like "2026-12-29 05:00:00.123+0000: ".
            let rest = line.dropFirst(23)
            if rest.hasPrefix("+0000: starting up libvirt") { self = .silent }
            // A start that the hook refuses adds an end without a beginning.
            guard self == .silent || self == .migrating else { continue }
            if rest == "+0000: initiating migration" { self = .migrating }
            if rest.hasPrefix("+0000: shutting down, reason=") {
                self = rest.hasSuffix("=migrated") ? .migrated : .ended
            }
        }
    }

    init(of name: String, since: Int64) {
        // virtlogd and logrotate move the older lines to these files.
        let parts = [".1", ".0", ""].map { DomainLog.tail(of: "\(DomainLog.folder)/\(name).log\($0)") }
        self.init(text: parts.joined(separator: "\n"), since: since)
        let free = (try? FileManager.default.attributesOfFileSystem(forPath: DomainLog.folder))?[
            .systemFreeSize
        ]
        if self == .silent, (free as? NSNumber)?.intValue ?? 0 == 0 { self = .unusable }
    }

    private static func tail(of path: String) -> String {
        guard let file = FileHandle(forReadingAtPath: path) else { return "" }
        defer { try? file.close() }
        try? file.seek(toOffset: max(file.seekToEnd(), tailBytes) - tailBytes)
        return String(decoding: (try? file.readToEnd()) ?? Data(), as: UTF8.self)
    }
}
