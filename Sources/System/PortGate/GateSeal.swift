import CBPF
import LinuxPlatform
import PoolModel

/// The gate's second barrier: nftables chains that drop what the host sends or forwards ([GATE-2]).
///
/// The seal depends on no port. Its chains drop by their policy, so they stay closed if their rules are
/// flushed. The host's TCP learns that its peers are unreachable, as behind a pulled cable. So TCP does not
/// back off (RFC 6069).
package enum GateSeal {
    /// `nft` is missing, or has refused.
    package struct Failure: Error, CustomStringConvertible { package let description: String }

    private static let table = "holdfast-gate"
    private static let program = "/usr/sbin/nft"
    /// The seal's chains, whose families are the numbers of NFPROTO_INET and NFPROTO_BRIDGE.
    private static let chains: [(family: Int32, name: String)] = [
        (1, "output"), (1, "forward"), (7, "forward"),
    ]
    private static let removal = ["inet", "bridge"].map {
        "table \($0) \(table)\ndelete table \($0) \(table)\n"
    }.joined()

    /// Whether all of the seal's chains exist.
    package static var isWhole: Bool { chains.allSatisfy { unsafe hf_has_chain($0.family, table, $0.name) } }
    package static var hasRemains: Bool { chains.contains { unsafe hf_has_chain($0.family, table, $0.name) } }

    /// Sets the seal in one transaction; with `isDryRun` the kernel only checks the rules.
    package static func set(sshPorts: [UInt16], isDryRun: Bool = false) throws(Failure) {
        let rules = """
            table inet \(table) {
                chain output {
                    type filter hook output priority -450; policy drop
                    meta mark \(GateFilter.mark) accept
                    oifname "lo" accept
                    tcp sport { \(sshPorts.map(String.init).joined(separator: ", ")) } accept
                    udp sport 68 udp dport 67 accept
                    icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
                    ip6 daddr ff02::/16 meta l4proto ipv6-icmp accept
                    udp sport 546 udp dport 547 accept
                    meta nfproto ipv4 meta l4proto tcp reject with icmp type host-unreachable
                    meta nfproto ipv6 meta l4proto tcp reject with icmpv6 type no-route
                }
                chain forward { type filter hook forward priority -450; policy drop; }
            }
            table bridge \(table) {
                chain forward { type filter hook forward priority -450; policy drop; }
            }

            """
        try run(isDryRun ? ["--check"] : [], removal + rules)
    }

    package static func remove() throws(Failure) { try run([], removal) }

    private static func run(_ options: [String], _ rules: String) throws(Failure) {
        guard SmallFile.exists(program) else { throw Failure(description: "the package nftables is missing") }
        let run: ProgramRun
        do {
            let deadline = BootClock().now() + .seconds(10)
            let arguments = options + ["--file", "-"]
            // A late seal resets the host, and guests whose disks hang may fill its processors.
            run = try ProgramRun(program, arguments, input: rules, isUrgent: true, deadline: deadline)
        } catch { throw Failure(description: error.description) }
        guard run.ending != .exited(status: 0) else { return }
        throw Failure(description: "nft: \(run.output.split(separator: "\n").first ?? "no answer")")
    }
}
