import LivesetEngine
import PoolModel
import Simulator

/// The late-write wait of [VIEW-3] on a statefile in RADOS.
extension Template {
    static let blocklists: [Template] = [
        Template("blocklisted-predecessor", "a ballot write of a former Ceph client would land very late") {
            restartAfterHungBallot($0, awaitsMap: true)
        },
        Template("blocklist-without-map", "the oracles notice a successor that does not wait for the OSD map")
        {
            stage in
            let isNoticed = (0..<40).contains { (variant: UInt64) in
                let testFailover = Stage(
                    seed: stage.seed &* 40 &+ variant,
                    mutation: Mutation(),
                    keepsReport: false
                )
                restartAfterHungBallot(testFailover, awaitsMap: false)
                return testFailover.failure.map { $0.contains("[I6]") || $0.contains("[VIEW-3]") } ?? false
            }
            stage.expect(isNoticed, "a late write does harm without the map", in: stage.world(hosts: 3))
        },
    ]

    private static func restartAfterHungBallot(_ stage: Stage, awaitsMap: Bool) {
        let pool = stage.pool(hosts: 3) {
            ($0.storage.blocklists, $0.storage.awaitsMap) = (true, awaitsMap)
            ($0.storage.lateWriteLandsOneIn, $0.storage.latestLanding) = (1, .seconds(30))
        }
        guard let world = pool else { return }
        world.interrupt(0, Interruption(before: .ballotWrite, .stallStorage))
        world.request(.moveMaster(HostIndex(1)), of: 0)
        world.run(atMost: .seconds(4)) {
            $0.saw(on: 0) { if case .fault(.storageStalls, _) = $0 { true } else { false } }
        }
        world.run(for: .seconds(0.2))
        world.crashDaemon(0)
        world.healStorage(of: 0)
        for step in 0..<10 {
            world.run(for: .seconds(3))
            world.request(.moveMaster(HostIndex(step % 3)), of: 0)
        }
        stage.mend(world)
    }
}
