import ManagerAPI
import PoolModel
import Simulator

/// What the standby checks promise: a broken standby shows, comes last, and keeps no VM down.
extension Template {
    static let standbys: [Template] = [
        withStandby("standby-shows", "the only standby breaks, and is repaired", hosts: 2) {
            stage,
            world,
            own in
            for fault in ManagerFault.ofStandbys {
                world.strike(fault, on: 1 - own)
                world.run(for: .seconds(90))
                let expected: Protection = fault == .hangChecks ? .unverified : .atRisk
                stage.expect(
                    Array(world.protections(on: own).values) == [expected],
                    "it is \(expected)",
                    in: world
                )
                world.strike(.repairStandby, on: 1 - own)
                world.run(for: .seconds(90))
                stage.expect(
                    Array(world.protections(on: own).values) == [.protected],
                    "it is protected",
                    in: world
                )
            }
        },
        withStandby("standby-comes-last", "the sound one of two standbys gets the VM", hosts: 3) {
            stage,
            world,
            own in
            let others = (0..<3).filter { $0 != own }
            // The planner would choose the first of two equal hosts.
            world.strike(ManagerFault.ofStandbys[Int(stage.seed % 4)], on: others[0])
            world.run(for: .seconds(95))
            world.powerOff(own)
            world.run(for: .seconds(30))
            stage.expect(world.places(ofVM: 0) == [others[1]], "it runs on the sound host", in: world)
        },
        withStandby("standby-is-tried", "a failed probe or a hung check keeps no VM down", hosts: 2) {
            stage,
            world,
            own in
            world.strike(stage.seed % 2 == 0 ? .breakBridge : .hangChecks, on: 1 - own)
            world.run(for: .seconds(95))
            world.powerOff(own)
            world.run(for: .seconds(30))
            stage.expect(world.places(ofVM: 0) == [1 - own], "it runs on the other host", in: world)
        },
        withStandby("copy-after-power-cut", "all hosts boot with an old copy of the share", hosts: 2) {
            stage,
            world,
            _ in
            world.run(for: .seconds(60))
            for row in 0..<2 { world.powerOff(row) }
            for row in 0..<2 { world.strike(.copyShare, on: row) }
            for row in 0..<2 { world.powerOn(row) }
            world.run(for: .seconds(120))
            stage.expect(world.places(ofVM: 0).isEmpty, "the VM does not start", in: world)
        },
        withStandby(
            "standby-restarts",
            "the VM stays protected while managers restart and it migrates",
            hosts: 2
        ) { stage, world, own in
            for (fault, row) in [
                (ManagerFault.crashManager, 1 - own), (.migrateVMs, own), (.crashManager, 1 - own),
            ] {
                world.strike(fault, on: row)
                for _ in 0..<300 {
                    world.run(for: .milliseconds(200))
                    // Until its first reading, a new manager rightly calls the VM unverified.
                    let said = (0..<2).filter(world.hasReadReports).flatMap {
                        world.protections(on: $0).values
                    }
                    guard stage.expect(said.allSatisfy { $0 == .protected }, "it is protected", in: world)
                    else { return }
                }
            }
        },
    ]

    /// A pool with one VM; `faults` gets the row of its host.
    private static func withStandby(
        _ name: String,
        _ summary: String,
        hosts: Int,
        _ faults: @escaping @Sendable (Stage, World, Int) -> Void
    ) -> Template {
        Template(name, summary) { stage in
            guard let world = stage.pool(hosts: hosts, .fast, { $0.hosts.guests = 1 }) else { return }
            world.run(for: .seconds(50))
            guard let own = world.places(ofVM: 0).first,
                stage.expect(
                    Array(world.protections(on: own).values) == [.protected],
                    "it is protected",
                    in: world
                )
            else { return _ = stage.expect(false, "the VM runs", in: world) }
            faults(stage, world, own)
            stage.mend(world)
            world.run(for: .seconds(40))
            stage.expect(world.areGuestsPlaced, "the VM runs", in: world)
        }
    }
}
