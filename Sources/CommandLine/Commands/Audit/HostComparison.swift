import DaemonAPI
import Health
import ManagerAPI

/// The facts that should be the same on all hosts, because a guest or a migration notices a difference.
struct HostComparison: Codable {
    /// Each fact is nil if the host has not reported it.
    struct Row: Codable {
        var host: String
        /// As in `HostAudit`.
        var utcOffsets: [Int64]?
        var emulator: EmulatorSetup?
        var versions: HypervisorVersions?
    }

    private struct Column {
        let title: String
        /// Raised if the hosts differ; nil if another check judges that.
        let code: Condition.Code?
        let value: @Sendable (Row) -> String?
    }

    private static let columns = [
        Column(title: "TIME ZONE", code: .mixedTimeZones) {
            $0.utcOffsets?.map(offset).uniqued.joined(separator: "/")
        },
        Column(title: "QEMU USER", code: .mixedEmulatorUsers) {
            $0.emulator.map { "\($0.user):\($0.group)" }
        },
        Column(title: "SECURITY DRIVER", code: .mixedSecurityDrivers) {
            $0.emulator.map { $0.securityDriver ?? "none" }
        },
        Column(title: "LIBVIRT", code: nil) { $0.versions?.libvirt.map(String.init).joined(separator: ".") },
        Column(title: "QEMU", code: nil) { $0.versions?.qemu.map(String.init).joined(separator: ".") },
    ]

    let rows: [Row]

    /// One condition for each fact in which hosts differ.
    var conditions: [Condition] {
        Self.columns.compactMap { column in
            let values = rows.compactMap(column.value).uniqued
            guard let code = column.code, values.count > 1 else { return nil }
            let groups = values.map { value in
                "\(value) on \(PlainWords.list(rows.filter { column.value($0) == value }.map(\.host)))"
            }
            return Condition(code, .pool, ["values": groups.joined(separator: "; ")])
        }
    }

    func text(_ ink: Ink) -> String {
        var table = TextTable(["HOST"] + Self.columns.map(\.title))
        for row in rows {
            table.add(
                ([row.host] + Self.columns.map { $0.value(row) ?? "unknown" }).map { TextTable.Cell($0) }
            )
        }
        return table.text(ink)
    }

    /// `UTC+1`, or `UTC+5:30`.
    private static func offset(_ seconds: Int64) -> String {
        let (hours, minutes) = (seconds.magnitude / 60).quotientAndRemainder(dividingBy: 60)
        return seconds == 0
            ? "UTC" : "UTC\(seconds < 0 ? "-" : "+")\(hours)\(minutes == 0 ? "" : ":\(minutes)")"
    }
}
