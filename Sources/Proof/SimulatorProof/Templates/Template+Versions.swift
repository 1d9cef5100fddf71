import LivesetEngine
import PoolModel
import Simulator

/// Pools of mixed versions ([VIEW-7], decision 0040).
extension Template {
    static let versions: [Template] = [
        Template(
            "newer-versions",
            "hosts are upgraded one after the other; then the pool speaks the newer level"
        ) {
            stage in
            guard let world = stage.pool(hosts: 3, configure: { $0.featureLevel = 1 }) else { return }
            for host in 0..<3 {
                stage.expect(
                    world.view(of: 0).featureLevel == 1,
                    "not all speak the newer level yet",
                    in: world
                )
                world.configure(host) { $0.featureLevel = 2 }
                world.restartDaemon(host)
                world.run(for: stage.chance.span(.seconds(5), .seconds(15)))
            }
            world.run(for: .seconds(10))
            stage.expect(world.view(of: 0).featureLevel == 2, "all speak the newer level", in: world)
            stage.expect(world.fenceCount == 0, "nobody fences", in: world)
            stage.mend(world)
        },
        Template(
            "late-record-writes",
            "writes of the record fail, tear and land late"
        ) { stage in
            guard let world = stage.pool(hosts: 3, .standard, { $0.hosts.guests = 12 }) else { return }
            for step in 0..<12 {
                world.recordWritesFailOneIn = 3
                world.strike(step % 4 == 3 ? .crashManager : .cycleVMs, on: step % 3)
                world.run(for: stage.chance.span(.seconds(2), .seconds(8)))
            }
            world.recordWritesFailOneIn = 0
            stage.mend(world)
        },
        Template("older-version", "a host comes back with a version that is too old for the pool") { stage in
            guard let world = stage.pool(hosts: 3, configure: { $0.featureLevel = 2 }) else { return }
            stage.expect(world.view(of: 0).featureLevel == 2, "all speak the newer level", in: world)
            world.powerOff(2)
            world.run(atMost: .seconds(40)) { $0.agrees(on: $0.rows(0, 1)) }
            world.configure(2) { $0.featureLevel = 1 }
            world.powerOn(2)
            world.run(for: .seconds(40))
            stage.expect(world.obstacle(of: 2) == .olderVersion, "it stays out, and says why", in: world)
            stage.expect(world.agrees(on: world.rows(0, 1)), "the others go on", in: world)
            world.configure(2) { $0.featureLevel = 2 }
            world.restartDaemon(2)
            stage.mend(world)
        },
    ]
}
