import Config
import PoolChange

/// A small correct configuration, and ways to spoil it.
enum SampleText {
    /// The pool's settings, and after them those of the host.
    static let correct = """
        [timing]
        profile = "fast"
        [heartbeat]
        port = 694
        [[heartbeat.network]]
        name = "storage-a"
        ping-target = "10.77.0.254"
        [heartbeat.network.addresses]
        lab1 = "10.77.0.1"
        lab2 = "10.77.0.2"
        lab3 = "10.77.0.3"
        [policy]
        storage-loss-limit = "never"
        [host]
        name = "lab1"
        [pool]
        host-key-file = "/etc/holdfast/host.key"
        [heartbeat.interfaces]
        storage-a = ["eth0"]
        [statefile]
        path = "/srv/statefile"
        [manager]
        memory = "4 GiB"
        """

    /// Reads the part before `[host]` as the pool's settings, and the rest as the host's file.
    static func read(_ text: String) throws(ConfigError) -> DaemonSettings {
        let middle = text.firstRange(of: "[host]")?.lowerBound ?? text.startIndex
        let shared = try PoolSettings(toml: String(text[..<middle]), file: "h.toml")
        let founder = PoolHost(row: 0, name: "lab1", publicKey: "", machine: 0)
        let pool = PoolConfiguration(id: 7, settings: shared, hostCapacity: 4, founder: founder, key: "")
        return try DaemonSettings(toml: String(text[middle...]), file: "h.toml", shared: pool)
    }

    /// The correct text with one line replaced.
    static func with(_ line: String, insteadOf old: String) -> String {
        precondition(correct.contains(old), "the sample has the line that is to be replaced")
        return correct.split(separator: "\n", omittingEmptySubsequences: false)
            .map { $0 == old ? line : String($0) }.joined(separator: "\n")
    }

    /// The correct text with lines added below a section's head.
    static func adding(_ lines: String, below head: String) -> String {
        with(head + "\n" + lines, insteadOf: head)
    }
}
