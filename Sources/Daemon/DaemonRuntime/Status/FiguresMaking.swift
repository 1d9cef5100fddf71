import Config
import DaemonAPI
import NodeRuntime
import PoolModel

extension FiguresReport {
    init(_ facts: DaemonFacts) {
        self.init()
        let (storage, loop) = (facts.storage ?? StatefileStatistics(), facts.loop ?? EngineLoopStatistics())
        rounds = HistogramReport(storage.durations)
        failedWriteCount = storage.failedWriteCount
        failedReadCount = storage.failedReadCount
        overdueCount = storage.overdueCount
        lateTickCount = loop.lateTickCount
        longestTurnMicroseconds = loop.longestTurn.nanoseconds / 1000
        heartbeatDelays = facts.settings.heartbeat.networks.indices.prefix(4).map {
            HistogramReport(loop.figures.heartbeatDelays[$0])
        }
        func known(_ span: TimeSpan) -> Int? { span == .forever ? nil : span.inMilliseconds }
        lowestLeaseMilliseconds = known(loop.figures.lowestLease)
        recentLowestLeaseMilliseconds = known(loop.figures.recentLowestLease)
    }
}

extension HistogramReport {
    init(_ histogram: LatencyHistogram) {
        let count = LatencyHistogram.boundCount
        self.init(boundsMicroseconds: (0..<count).map { LatencyHistogram.bound($0).nanoseconds / 1000 })
        counts = (0...count).map { histogram[$0] }
        sumMicroseconds = histogram.sumMicroseconds
        longestMicroseconds = histogram.longest.nanoseconds / 1000
    }
}

extension LossReport {
    /// The newest certified loss of each host; nil if this run has seen none.
    static func all(_ facts: DaemonFacts) -> [LossReport]? {
        guard let losses = facts.loop?.figures.losses else { return nil }
        let hosts = losses.hosts { $0.number != .none && $0.certifiedAt < .distantFuture }
        guard !hosts.isEmpty else { return nil }
        return hosts.map { host in
            let loss = losses[host]
            var report = LossReport()
            report.index = host.row
            report.number = loss.number.rawValue
            report.removedIn = loss.removedIn.rawValue
            // A host that this run never heard has no last sign.
            report.lastSignAtNanoseconds = max(loss.lastSignAt, facts.startedAt).nanoseconds
            report.noticedAtNanoseconds = loss.noticedAt.nanoseconds
            report.removedAtNanoseconds = loss.removedAt.nanoseconds
            report.certifiedAtNanoseconds = loss.certifiedAt.nanoseconds
            report.hasStayedUp = loss.hasStayedUp
            return report
        }
    }
}
