package import DaemonAPI
package import LinuxPlatform

package struct MetricsSettings: Sendable, Equatable {
    /// Where the manager serves metrics over HTTP; nil if it does not.
    package var listen: SocketAddress?
    package var vmSeries = VMSeriesChoice.members

    package init() {}

    init(reading table: ConfigReader) {
        let address = SocketAddress(table.text("listen") ?? "127.0.0.1", defaultPort: 9694)
        if (address?.port ?? 0) == 0 {
            table.complain(
                "listen",
                "must be a numeric address and a port, such as \"127.0.0.1:9694\" or \"[::]:9694\""
            )
        }
        listen = table.truth("http", default: false) ? address : nil
        vmSeries = table.word(
            "vm-series",
            default: vmSeries,
            among: VMSeriesChoice.allCases.map { ($0.rawValue, $0) }
        )
        table.close()
    }
}
