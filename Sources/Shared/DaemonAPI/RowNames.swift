package import PoolModel

/// The names of a pool's hosts by row; a vacant row has an empty name.
package struct RowNames {
    private let rows: [String]

    package init(_ rows: [String]) { self.rows = rows }

    /// Whether the row is free, as after the removal of its host.
    package func isVacant(_ host: HostIndex) -> Bool { host.row < rows.count && rows[host.row].isEmpty }

    /// A host's name, or its row, such as `#2`, if it has none.
    package func name(_ host: HostIndex) -> String {
        host.row < rows.count && !isVacant(host) ? rows[host.row] : host.description
    }

    package func names(_ set: HostSet) -> [String] { set.map(name) }
}
