import PoolModel
import Statefile
import StatefileLayout

struct StatefileCheckText {
    let dump: StatefileDump
    let ink: Ink

    /// What a check found.
    func verdict(_ result: CheckStatefile.Result) -> String {
        let lines = result.findings.map { ($0.isFatal ? ink.bad("! ") : ink.warning("~ ")) + $0.message }
        let head = lines.isEmpty ? ink.good("\(result.path): no problems found") : result.path + ":"
        let stall = result.coveredStall.map { ["  " + $0] } ?? []
        return ([head] + lines + [summary] + stall + speed(result)).joined(separator: "\n")
    }

    /// The round latencies as figures and as a histogram, and the profile that they allow.
    private func speed(_ result: CheckStatefile.Result) -> [String] {
        var lines: [String] = []
        if let writes = result.writes { lines += latency("writing the own slot", writes, result.rounds) }
        lines += latency("reading all slots", result.reads, result.rounds)
        if let reason = result.readOnlyBecause {
            lines.append("  " + ink.warning("nothing was written: ") + reason)
        }
        let longest = max(result.reads.longestSeconds, result.writes?.longestSeconds ?? 0)
        let worst = "worst \(result.writes == nil ? "read" : "request") \(milliseconds(longest))"
        if let profile = result.safeProfile {
            let reads = "reads alone would allow '\(profile)'; writes are often slower"
            lines.append("  \(worst): " + (result.writes == nil ? reads : ink.good("'\(profile)' is safe")))
        } else {
            lines.append(
                "  \(worst): " + ink.bad("no profile is safe")
                    + "; find out why the storage is so slow, or set storage-stall-tolerance"
            )
        }
        return lines
    }

    private func latency(_ what: String, _ latency: CheckStatefile.Latency, _ count: Int) -> [String] {
        let figures =
            "median \(milliseconds(latency.medianSeconds)), 99 % \(milliseconds(latency.ninetyNinePercentSeconds)),"
            + " longest \(milliseconds(latency.longestSeconds))"
        return ["  \(what), \(count) times: \(figures)"]
            + latency.histogram.map { column in
                let bar = String(repeating: "#", count: (column.count * 50 + count - 1) / count)
                let bound = "<= \(milliseconds(column.upToSeconds))"
                let pad = String(repeating: " ", count: max(0, 14 - bound.count))
                return "    \(pad)\(bound)  \(bar) \(column.count)"
            }
    }

    private func milliseconds(_ seconds: Double) -> String { "\((seconds * 100_000).rounded() / 100) ms" }

    private var summary: String {
        let (header, geometry) = (dump.header, dump.header.geometry)
        let hosts = dump.hosts.joined(separator: ", ")
        let size =
            "\(geometry.usedBytes) of \(geometry.deviceBytes) bytes formatted, blocks of \(geometry.blockBytes)"
        return "  hosts \(hosts); timing \(dump.timingWords), largest D \(header.largestD.inSeconds) s,"
            + " majority lease \(header.majorityLease.inSeconds) s; \(size)"
    }
}
