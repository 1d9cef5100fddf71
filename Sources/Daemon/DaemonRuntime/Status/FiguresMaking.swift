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
