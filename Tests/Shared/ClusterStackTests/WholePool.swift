import ClusterStack
import LivesetEngine
import PoolModel
import Simulator
import SimulatorScenarios
import Testing

func wholePool(
    hosts: Int,
    timeout: Double = 60,
    seed: UInt64 = 1,
    flaw: XAPIPool.Flaw? = nil,
    configure: (Int, inout EngineSettings) -> Void = { _, _ in }
) throws -> XAPIPool {
    let timing = Timing(TimingChoice(xapiTimeout: .seconds(timeout), hostCount: hosts))
    let pool = XAPIPool(WorldSettings(seed: seed, hosts: hosts, timing: timing), flaw: flaw)
    for host in 0..<hosts { pool.world.configure(host) { configure(host, &$0) } }
    let isWhole = pool.run(for: .seconds(300), until: \.isWhole)
    try #require(isWhole, "\(pool.world.report)")
    return pool
}
