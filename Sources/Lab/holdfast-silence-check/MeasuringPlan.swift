import LinuxPlatform
import NodeRuntime
import PoolModel

/// The settings of one measuring host, from its command line.
struct MeasuringPlan {
    /// This host's index.
    var own = HostIndex(0)
    var hostCount = 64
    var networkCount = 1
    var timing = TimingChoice.standard
    /// The start of the measurement, in seconds since 1970.
    var start: Int64 = 0
    var end: Int64 = 0
    var sendRoom = SendRoom.ofSocket

    static let usage =
        "usage: holdfast-silence-check own=ROW from=SECONDS until=SECONDS [hosts=64] [networks=1] [profile=default]"
        + " [buffer=large|ordinary]"

    /// Returns nil if the arguments are invalid.
    init?(_ words: some Sequence<String>) {
        for word in words {
            let parts = word.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, parse(parts[0], parts[1]) else { return nil }
        }
        guard own.row < hostCount, end > start, start > 0 else { return nil }
    }

    private mutating func parse(_ name: String, _ value: String) -> Bool {
        switch name {
        case "own": return set(&own, Int(value).flatMap { (0..<64).contains($0) ? HostIndex($0) : nil })
        case "hosts": return set(&hostCount, Int(value).flatMap { (2...64).contains($0) ? $0 : nil })
        case "networks": return set(&networkCount, Int(value).flatMap { (1...4).contains($0) ? $0 : nil })
        case "profile":
            let choices: [String: TimingChoice] = [
                "conservative": .conservative, "default": .standard, "fast": .fast,
            ]
            return set(&timing, choices[value])
        case "from": return set(&start, Int64(value))
        case "until": return set(&end, Int64(value))
        case "buffer":
            let rooms = ["large": SendRoom.ofSocket, "ordinary": SendRoom.ofOrdinarySocket]
            return set(&sendRoom, rooms[value])
        default: return false
        }
    }

    private func set<Value>(_ field: inout Value, _ value: Value?) -> Bool {
        guard let value else { return false }
        field = value
        return true
    }

    /// The address that the script assigns to a host on a network.
    static func address(of row: Int, on network: Int) -> SocketAddress? {
        SocketAddress("10.90.\(network).\(row + 1)", defaultPort: 694)
    }
}
