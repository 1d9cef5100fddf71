import LinuxPlatform
import ManagerAPI
import ManagerCore
import PoolModel
import Synchronization

/// The plan to enable high availability again, kept in a file so that it survives a reboot.
final class Rearming: Sendable {
    private let file: OwnFile
    private let content: Mutex<RearmingPlan?>
    private let askedAt = Mutex(MonotonicInstant.distantPast)

    /// How often the daemon is asked until the pool is on.
    private static let interval = TimeSpan.seconds(30)

    init(directory: String) {
        file = OwnFile(directory: directory, name: "rearm", kind: "holdfast-rearm 1")
        let pairs = try? file.read()
        let at = pairs?["at"].flatMap { Int64($0) }
        content = Mutex(
            at.map {
                RearmingPlan(
                    wallSeconds: $0,
                    by: pairs?["by"] ?? "",
                    hasBeenOff: pairs?["has-been-off"] == "true"
                )
            }
        )
    }

    /// What is planned; nil for nothing.
    var plan: RearmingPlan? { content.withLock { $0 } }

    /// Whether the daemon is to be asked at `now`; notes that it is.
    func mayAsk(now: MonotonicInstant) -> Bool {
        askedAt.withLock { askedAt in
            guard now - askedAt >= Rearming.interval else { return false }
            askedAt = now
            return true
        }
    }

    /// Plans to enable high availability after `seconds`.
    func set(after seconds: Int, by: String) throws(OwnFileError) {
        let next = RearmingPlan(wallSeconds: WallClock.secondsSince1970 + Int64(seconds), by: by)
        try content.withLock { plan throws(OwnFileError) in
            try write(next)
            plan = next
        }
    }

    /// Cancels any plan.
    func clear() { if let plan { replace(plan, by: nil) } }

    /// Puts `next` in the place of `former`; a plan that somebody made meanwhile stays.
    func replace(_ former: RearmingPlan, by next: RearmingPlan?) {
        content.withLock { plan in
            guard plan == former else { return }
            // If the write fails, the change still applies to this run.
            try? write(next)
            plan = next
        }
    }

    private func write(_ plan: RearmingPlan?) throws(OwnFileError) {
        guard let plan else { return try file.write([("by", "nobody")]) }
        try file.write([
            ("at", "\(plan.wallSeconds)"), ("by", plan.by), ("has-been-off", "\(plan.hasBeenOff)"),
        ])
    }
}
