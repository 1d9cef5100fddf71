package import PoolModel

/// The names of hosts in scenarios: `lab1` is the host in row 0, as in the lab.
package enum HostNames {
    /// The set that *all* stands for: every host, however many there are.
    static let all = HostSet(bits: .max)

    /// The name of a host.
    package static func name(_ host: HostIndex) -> String { "lab\(host.row + 1)" }

    /// The names of several hosts: `lab1, lab2`.
    package static func list(_ hosts: HostSet) -> String {
        if hosts == all { return "all" }
        return hosts.isEmpty ? "nobody" : hosts.map(name).joined(separator: ", ")
    }

    /// Parses a host name; returns nil if it is not valid for any pool size.
    static func read(_ word: Substring) -> HostIndex? {
        guard word.hasPrefix("lab"), SpanText.isNumber(word.dropFirst(3)),
            let number = Int(word.dropFirst(3)),
            number >= 1, number <= HostIndex.limit
        else { return nil }
        return HostIndex(number - 1)
    }
}
