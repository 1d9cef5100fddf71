import LivesetEngine
import PoolChange
import PoolModel
import Simulator

/// Lost and restored statefiles ([RECOVER-1] to [RECOVER-4]), and restarts for a change ([CONF-6]).
extension Template {
    static let recoveries: [Template] = [
        Template("recovery", "a running pool gets a new statefile, and no VM stops") { stage in
            guard let world = createdPool(stage) else { return }
            world.strike(.lose)
            world.run(for: stage.chance.span(.seconds(5), .seconds(30)))
            let starts = world.guestStartCount
            recover(world, stage)
            stage.expect(world.guestStartCount == starts, "no VM was started again", in: world)
        },
        Template("recovery-cold", "the statefile is lost with the power, and one host stays off") { stage in
            guard let world = createdPool(stage) else { return }
            let victim = stage.chance.below(3)
            world.strike(.lose)
            for host in 0..<3 { world.powerOff(host) }
            for host in 0..<3 where host != victim { world.powerOn(host) }
            world.run(for: .seconds(20))
            let starts = world.guestStartCount
            world.beginWorkByHand()
            world.strike(.recover)
            world.run(for: world.convergenceBound)
            // The absent host may have run any VM last, with other disks ([REC-2]).
            stage.expect(world.guestStartCount == starts, "the VMs wait for the operator", in: world)
            world.endWorkByHand()
            world.run(for: world.convergenceBound)
            stage.expect(world.guestStartCount == starts + 3, "the confirmed VMs run", in: world)
            world.powerOn(victim)
            recover(world, stage)
        },
        Template(
            "recovery-from-a-peer",
            "the new master has lost its copy, and the others' managers are slow"
        ) { stage in
            guard let world = createdPool(stage) else { return }
            world.strike(.lose)
            for host in 0..<3 { world.powerOff(host) }
            world.loseLocalCopy(of: 0)
            for host in 0..<3 { world.powerOn(host) }
            world.run(for: .seconds(20))
            for host in 1..<3 { world.strike(.stopManager, on: host) }
            world.strike(.recover)
            world.run(atMost: world.convergenceBound) { $0.isWhole }
            world.run(for: .seconds(10))
            for host in 1..<3 { world.strike(.continueManager, on: host) }
            recover(world, stage)
        },
        Template("recovery-interrupted", "a host boots after it has agreed, and the former statefile is back")
        { stage in
            guard let world = createdPool(stage) else { return }
            world.strike(.lose)
            world.run(for: .seconds(8))
            world.strike(.recoverHalf)
            world.run(for: .seconds(10))
            world.reboot(stage.chance.below(3))
            world.strike(.find)
            world.run(for: world.settings.majorityLease + world.settings.timing.certainlyDead * 4)
            stage.expect(world.actingMaster == nil, "no host uses the former statefile", in: world)
            recover(world, stage)
        },
        Template("recovery-with-a-host-off", "that host runs again before the pool is active") { stage in
            guard let world = createdPool(stage) else { return }
            world.powerOff(2)
            world.strike(.lose)
            world.run(for: .seconds(8))
            world.strike(.recover)
            world.run(atMost: .seconds(40)) { !$0.isRecoveryRunning }
            world.cutAllStorage()
            world.powerOn(2)
            world.run(for: .seconds(20))
            world.healStorage(of: 2)
            world.run(for: .seconds(10))
            world.healAllStorage()
            recover(world, stage)
        },
        Template("recovery-and-rotation", "a host misses a recovery, and then new keys of all others") {
            stage in
            guard let world = createdPool(stage) else { return }
            world.powerOff(2)
            world.strike(.lose)
            world.run(for: .seconds(8))
            world.strike(.recover)
            world.run(for: world.convergenceBound)
            for host in 0..<2 {
                world.change(.rotateHostKey, on: HostSet(HostIndex(host)))
                world.run(for: .seconds(10))
            }
            stage.expect(world.pool?.newest.openTokens(at: 0) == [], "the key was rotated", in: world)
            world.powerOn(2)
            recover(world, stage)
        },
        Template("restored-cold", "all hosts boot on a snapshot that is one change old") { stage in
            guard let world = createdPool(stage) else { return }
            world.copyStatefile()
            world.change(.moveAddress(HostIndex(2)), on: HostSet(HostIndex(0)))
            world.run(for: .seconds(10))
            world.strike(.restoreCold)
            for host in 0..<3 { world.powerOn(host) }
            world.run(for: .seconds(20))
            stage.expect(world.needsRecovery, "the hosts say what has happened", in: world)
            recover(world, stage)
        },
        Template("change-with-a-dead-portal", "a change waits for its restarts, and a host dies") { stage in
            guard let world = createdPool(stage, portals: 2) else { return }
            for host in 0..<3 { world.setPortal(0, of: host, isCut: true) }
            world.run(for: .seconds(10))
            world.change(.majorityLease(.seconds(30)), on: HostSet(HostIndex(0)))
            world.run(for: .seconds(50))
            world.powerOff(1 + stage.chance.below(2))
            world.run(for: world.settings.timing.certainlyDead * 3)
            stage.expect(world.areGuestsPlaced, "every VM runs", in: world)
            stage.mend(world)
        },
        Template("death-in-a-change", "the master dies as a change begins, and no restart forgets that") {
            stage in
            guard let world = createdPool(stage) else { return }
            world.change(.majorityLease(.seconds(30)), on: HostSet(HostIndex(1)))
            world.run(atMost: .seconds(5)) { $0.pool?.newest.epoch != 1 }
            world.powerOff(0)
            world.run(atMost: .seconds(60)) { $0.status(of: 1)?.liveset.contains(HostIndex(0)) == false }
            for _ in 0..<100 {
                world.run(for: .milliseconds(200))
                let isForgotten = (1..<3).contains {
                    world.status(of: $0)?.view.removed.isEmpty == false
                        && world.status(of: $0)?.peers[HostIndex(0)].certificate == nil
                        && world.status(of: $0)?.peers[HostIndex($0)].hasSettled == true
                }
                guard stage.expect(!isForgotten, "no new daemon counts the dead host as alive", in: world)
                else { return }
            }
            stage.mend(world)
        },
    ]

    /// A created pool of three hosts with a running VM on each.
    private static func createdPool(_ stage: Stage, portals: Int = 1) -> World? {
        let world = stage.world(hosts: 3) { ($0.hosts.guests, $0.storage.portals) = (3, portals) }
        world.createPool(founders: 3, timing: .fast)
        world.run(atMost: .seconds(120)) { $0.isWhole && $0.areGuestsPlaced }
        world.run(for: world.settings.timing.certainlyDead * 2)
        return stage.expect(world.isWhole && world.areGuestsPlaced, "every VM runs at first", in: world)
            ? world : nil
    }

    private static func recover(_ world: World, _ stage: Stage) {
        if world.needsRecovery { world.strike(.recover) }
        world.run(atMost: world.convergenceBound * 2) { $0.isWhole && $0.areGuestsPlaced }
        world.run(for: .seconds(10))
        stage.expect(
            world.isWhole && world.areGuestsPlaced,
            "the pool is whole, and every VM runs",
            in: world
        )
    }
}
