import ArgumentParser
import Config
import Glibc
import LinuxPlatform
import PoolModel
import Statefile
import StatefileLayout

struct CheckStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Check whether a statefile can be used, and list its problems.",
        discussion: """
            This command changes nothing and is safe while the pool runs. It measures rounds: each rewrites \
            this host's slot with the same bytes and reads all slots. It then shows which timing profile the \
            slowest round allows. It only reads if holdfastd runs on this host, or if the statefile is not the \
            configured one. On cluster storage, it checks that the pool survives the stall after a host's \
            death. The exit status is 0 if there are no problems, 3 if the statefile is usable but has \
            problems, and 65 if it is unusable.

            EXAMPLE: holdfast statefile check && systemctl start holdfastd
            """
    )

    @OptionGroup var access: StatefileAccess
    @OptionGroup var output: Output

    @Option(help: ArgumentHelp("How many rounds to measure.", valueName: "count"))
    var rounds = 200

    /// The result for `--json`.
    struct Result: Codable {
        let path: String
        let isUsable: Bool
        let findings: [Finding]
        /// What a death does to the cluster storage below the statefile, if the pool survives it.
        let coveredStall: String?
        let rounds: Int
        let reads: Latency
        /// Nil if nothing was written.
        let writes: Latency?
        /// Why nothing was written.
        let readOnlyBecause: String?
        /// The fastest profile that the slowest request allows; nil if none does.
        let safeProfile: String?
    }

    /// How long the requests of one kind took.
    struct Latency: Codable {
        struct Column: Codable {
            let upToSeconds: Double
            let count: Int
        }
        let medianSeconds: Double
        let ninetyNinePercentSeconds: Double
        let longestSeconds: Double
        let histogram: [Column]

        init?(_ latency: RoundLatency) {
            guard !latency.times.isEmpty else { return nil }
            medianSeconds = latency.quantile(0.5).inSeconds
            ninetyNinePercentSeconds = latency.quantile(0.99).inSeconds
            longestSeconds = latency.quantile(1).inSeconds
            histogram = latency.histogram.map { Column(upToSeconds: $0.upTo.inSeconds, count: $0.count) }
        }
    }

    struct Finding: Codable {
        let isFatal: Bool
        let message: String
    }

    func validate() throws {
        guard (1...10_000).contains(rounds) else {
            throw ValidationError("--rounds \(rounds) is not between 1 and 10000")
        }
    }

    func run() throws {
        let source = try access.place()
        let permit = WritePermit(to: source, settings: try? access.key.presentSettings())
        var report = try check(source, permit)
        if !report.problems.isEmpty {
            // A record reads as torn while it is being written. Check again before reporting it.
            usleep(700_000)
            report = try check(source, permit)
        }
        guard let reads = Latency(report.reads) else {
            throw CommandFailure(.badData, "no round was measured")
        }
        var dump = report.dump
        let settings = try? access.key.settings()
        dump.header = settings?.naming(dump.header) ?? dump.header
        let members = dump.view?.members.count ?? 0
        let cover = report.clusterStorage.map {
            StallCover(
                $0,
                timing: dump.header.timing,
                majorityLease: min(
                    dump.header.majorityLease,
                    settings?.timing.majorityLease ?? dump.header.majorityLease
                ),
                hostCount: members > 0 ? members : dump.hosts.count
            )
        }
        var findings = report.problems.map { Finding(isFatal: $0.isFatal, message: "\($0)") }
        if let cover, !cover.isEnough { findings.append(Finding(isFatal: false, message: "\(cover)")) }
        // Skip the Ceph check under XAPI, which chooses its statefile itself and has no rados://.
        if settings?.xapi == nil, let obstacle = source.cephObstacle {
            findings.append(Finding(isFatal: true, message: obstacle))
        }
        let result = Result(
            path: "\(source)",
            isUsable: !findings.contains { $0.isFatal },
            findings: findings,
            coveredStall: cover.flatMap { $0.isEnough ? "\($0)" : nil },
            rounds: rounds,
            reads: reads,
            writes: Latency(report.writes),
            readOnlyBecause: permit.refusal,
            safeProfile: report.safeProfile.name
        )
        try output.show(result) { StatefileCheckText(dump: dump, ink: $0).verdict(result) }
        guard result.isUsable else { throw ExitCode(ExitStatus.badData.rawValue) }
        guard result.findings.isEmpty else { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    private func check(
        _ source: StatefileSource,
        _ permit: borrowing WritePermit
    ) throws(CommandFailure) -> StatefileCheckReport {
        var authenticator = try access.key.authenticator()
        return try StatefileReading.check(
            source,
            roundCount: rounds,
            writingAs: permit.hostName,
            authenticator: &authenticator
        )
    }
}

/// Permission to write this host's slot.
///
/// The permit holds the daemon's lock, so there is no other writer.
struct WritePermit: ~Copyable {
    /// The host whose slot may be written; nil if writing is not allowed.
    let hostName: String?
    /// Why writing is not allowed.
    let refusal: String?
    /// The guard is kept for its lock.
    private let lock: StaleWriteGuard?

    /// Tries to take the lock of the daemon that uses `source`.
    init(to source: StatefileSource, settings: DaemonSettings?) {
        guard let settings, settings.statefile.source.address == source.address else {
            hostName = nil
            refusal = "it is not the statefile of this host's configuration"
            lock = nil
            return
        }
        var incarnations = StaleWriteGuard(
            lockPath: settings.paths.runDirectory + "/holdfastd.lock",
            lateWriteWait: .zero
        )
        let isAlone = incarnations.isAlone(now: BootClock().now())
        hostName = isAlone ? settings.host.name : nil
        refusal =
            isAlone
            ? nil : "holdfastd runs on this host, or its lock cannot be taken; stop it to measure writes"
        lock = isAlone ? consume incarnations : nil
    }
}

extension SafeProfile {
    /// The profile's name in the configuration; nil for none.
    var name: String? {
        switch self {
        case .profile(.fast): "fast"
        case .profile(.standard): "default"
        case .profile(.conservative): "conservative"
        case .profile(.storageStallTolerance), .profile(.xapi), .none: nil
        }
    }
}
