import FoundationEssentials
import LinuxPlatform

/// What libvirt's log of a domain says about the end of its last emulator.
///
/// libvirt sends an event only once, and forgets a transient domain at its end. The log is all that is left
/// for a manager that was down.
enum DomainLog: Equatable {
    case migrated
    /// The domain has ended on this host.
    case ended
    /// A migration has begun, and the log has no outcome.
    case migrating
    case silent
    /// libvirt could not have written a line.
    case unusable

    private static let directory = "/var/log/libvirt/qemu"
    private static let tailBytes = 256 << 10

    /// Reads the lines from `since` on, in seconds since 1970.
    ///
    /// The log is named after the domain, so it also has the runs of a namesake with another UUID.
    init(text: String, uuid: String, since: Int64) {
        let first = Date(timeIntervalSince1970: Double(since)).ISO8601Format().replacing("T", with: " ")
            .prefix(19)
        self = .silent
        // What was known before the newest start; nil if there was none since `since`.
        var beforeStart: DomainLog?
        var isNamesake = false
        for line in text.split(separator: "\n") {
            // The emulator's command line follows each start, with one option a line.
            if let former = beforeStart, line.hasPrefix("-uuid "), !line.contains(uuid) {
                self = former
                isNamesake = true
            }
            // libvirt's own lines begin like "2026-12-29 05:00:00.123+0000: ".
            let rest = line.dropFirst(23)
            guard line.prefix(19) >= first else { continue }
            if rest.hasPrefix("+0000: starting up libvirt") {
                beforeStart = exchange(&self, with: .silent)
                isNamesake = false
            }
            // Keep the first end: a start that the hook refuses adds an end without a beginning.
            guard !isNamesake, self == .silent || self == .migrating else { continue }
            if rest == "+0000: initiating migration" { self = .migrating }
            if rest.hasPrefix("+0000: shutting down, reason=") {
                self = rest.hasSuffix("=migrated") ? .migrated : .ended
            }
        }
    }

    init(of name: String, uuid: String, since: Int64) {
        // virtlogd and logrotate move the older lines to these files.
        let parts = [".1", ".0", ""].map { DomainLog.tail(of: "\(DomainLog.directory)/\(name).log\($0)") }
        self.init(text: parts.joined(separator: "\n"), uuid: uuid, since: since)
        if self == .silent, (try? Directory.freeBytes(at: DomainLog.directory)) ?? 0 == 0 { self = .unusable }
    }

    private static func tail(of path: String) -> String {
        guard let file = try? Descriptor.open(path, .read), let size = try? file.status().byteCount else {
            return ""
        }
        // Read more than the tail, because the log may grow meanwhile.
        let bytes = try? file.read(2 * tailBytes, at: max(size - tailBytes, 0), path: path)
        return String(decoding: bytes ?? [], as: UTF8.self)
    }
}
