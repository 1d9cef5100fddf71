package import LinuxPlatform
import ManagerAPI
package import ManagerCore
import Synchronization

/// Reads and writes what the services keep for the manager's next run.
package final class ServiceFiles: Sendable {
    private let trust: OwnFile
    /// The file is in the run directory, where a hanging disk cannot block it.
    private let incident: OwnFile
    /// Locked, because a worker and the control socket both write this file.
    private let rearming: Mutex<OwnFile>

    package init(stateDirectory: String, runDirectory: String) {
        trust = OwnFile(directory: stateDirectory, name: "fence-agents", kind: "holdfast-fence-agents 1")
        incident = OwnFile(directory: runDirectory, name: "incident", kind: "holdfast-incident 1")
        rearming = Mutex(OwnFile(directory: stateDirectory, name: "rearm", kind: "holdfast-rearm 1"))
    }

    /// What the files hold; `warn` gets a sentence for each one that cannot be read.
    package func read(warn: (String) -> Void) -> [ServiceFile] {
        func pairs(_ file: OwnFile, _ consequence: String) -> [String: String] {
            do throws(OwnFileError) { return try file.read() ?? [:] } catch {
                warn("\(file.path) cannot be read; \(consequence)")
                return [:]
            }
        }
        let counters = pairs(trust, "the other hosts tell this one which fence agents lied")
        var files = [ServiceFile.trust(AgentTrust(counters: counters.compactMapValues { Int($0) }))]
        let mark = pairs(incident, "the pool's problems may open a new incident")
        if let id = mark["id"], let opened = mark["opened"].flatMap({ Int64($0) }) {
            let (level, title) = (mark["level"] ?? "", mark["title"] ?? "")
            files.append(
                .incident(IncidentMark(id: id, openedWallSeconds: opened, level: level, title: title))
            )
        }
        let plan = pairs(rearming.withLock { $0 }, "this host does not switch high availability on by itself")
        if let at = plan["at"].flatMap({ Int64($0) }) {
            let hasBeenOff = plan["has-been-off"] == "true"
            files.append(
                .rearming(RearmingPlan(wallSeconds: at, by: plan["by"] ?? "", hasBeenOff: hasBeenOff))
            )
        }
        return files
    }

    /// Blocks until the file is on its disk.
    package func write(_ file: ServiceFile) throws(OwnFileError) {
        switch file {
        case .trust(let known):
            try trust.write(known.counters.sorted { $0.key < $1.key }.map { ($0.key, "\($0.value)") })
        case .incident(nil): try incident.write([("title", "none")])
        case .incident(let mark?):
            let pairs = [
                ("id", mark.id), ("opened", "\(mark.openedWallSeconds)"), ("level", mark.level),
                ("title", mark.title),
            ]
            try incident.write(
                pairs.map { ($0, String(decoding: $1.utf8.prefix(300).filter { $0 >= 0x20 }, as: UTF8.self)) }
            )
        case .rearming(let plan):
            let pairs = plan.map {
                [("at", "\($0.wallSeconds)"), ("by", $0.by), ("has-been-off", "\($0.hasBeenOff)")]
            }
            try rearming.withLock { file throws(OwnFileError) in try file.write(pairs ?? [("by", "nobody")]) }
        }
    }
}
