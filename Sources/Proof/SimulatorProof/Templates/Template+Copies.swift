import LivesetEngine
import PoolModel
import Simulator

/// A statefile of which hosts see different copies, or that goes back to an older state ([COPY-1], [COPY-2]).
extension Template {
    static let copies: [Template] = [
        Template("divided-and-well", "some hosts see another copy of the statefile, and all hear each other")
        {
            stage in
            let hosts = 2 + stage.chance.below(4)
            guard let world = stage.pool(hosts: hosts) else { return }
            let aside = HostSet(first: 1 + stage.chance.below(hosts - 1))
            world.divideStatefile(aside)
            world.run(for: stage.chance.span(.seconds(8), .seconds(30)))
            stage.expect(world.fenceCount == 0, "two copies cause no fence", in: world)
            stage.expect(world.certificates.isEmpty, "nobody is certified dead", in: world)
            for host in 0..<hosts {
                let isAside = aside.contains(HostIndex(host))
                let side = isAside ? aside : world.all.subtracting(aside)
                let goesOn = side.count * 2 > hosts
                stage.expect(world.isStorageLost(host) != goesOn, "only the larger side goes on", in: world)
                let others = world.status(of: host)?.elsewhere
                stage.expect(others == world.all.subtracting(side), "each knows the other side", in: world)
            }
            world.uniteStatefile(aside)
            world.run(for: .seconds(10))
            stage.expect(world.fenceCount == 0, "nobody fences when they are one again", in: world)
            stage.mend(world)
        },
        Template(
            "divided-and-struck",
            "daemons crash, hosts stall and I/O fails while there are two copies"
        ) {
            stage in
            let hosts = 2 + stage.chance.below(4)
            guard let world = stage.pool(hosts: hosts) else { return }
            let aside = HostSet(first: 1 + stage.chance.below(hosts - 1))
            world.divideStatefile(aside)
            for _ in 0..<4 + stage.chance.below(12) {
                strike(stage.chance.below(hosts), world, stage)
                world.run(for: stage.chance.span(.zero, world.settings.timing.storageTimeout * 2))
                if stage.chance.oneIn(8) { world.uniteStatefile(aside) }
            }
            stage.mend(world)
        },
        Template(
            "divided-then-deaf",
            "a host sees another copy of the statefile; later it and the others no longer hear each other"
        ) { stage in
            let hosts = 2 + stage.chance.below(3)
            guard let world = stage.pool(hosts: hosts) else { return }
            let timing = world.settings.timing
            let last = hosts - 1
            world.divideStatefile(HostSet(HostIndex(last)))
            world.run(for: stage.chance.span(timing.storageTimeout * 2, timing.storageTimeout * 8))
            stage.expect(world.fenceCount == 0, "nobody fences while they hear each other", in: world)
            world.silenceNetwork(of: last)
            // Stop before a host reboots and forms its own pool on its copy, which cannot be detected.
            world.run(for: timing.certainlyDead + .seconds(1))
            stage.mend(world)
        },
        Template(
            "restored-and-struck",
            "snapshots are taken in the middle of faults, and restored under a pool that is whole by then"
        ) { stage in
            let hosts = 1 + stage.chance.below(5)
            guard let world = stage.pool(hosts: hosts) else { return }
            world.copyStatefile()
            for _ in 0..<2 + stage.chance.below(4) {
                for _ in 0...stage.chance.below(5) {
                    let host = stage.chance.below(hosts)
                    if stage.chance.oneIn(4) { world.reboot(host) } else { strike(host, world, stage) }
                    world.run(for: stage.chance.span(.zero, world.settings.timing.grace))
                    if stage.chance.oneIn(4) { world.copyStatefile() }
                }
                stage.mend(world)
                let fences = world.fenceCount
                world.restoreStatefile()
                // A host with the newer state must live long enough to write it back.
                world.run(for: world.settings.timing.storageTimeout + stage.chance.span(.zero, .seconds(2)))
                stage.expect(world.fenceCount == fences, "a restore causes no fence", in: world)
            }
            stage.mend(world)
        },
        Template(
            "restored-snapshot",
            "a snapshot of the statefile is restored under a running pool, which loses its power later"
        ) { stage in
            let hosts = 2 + stage.chance.below(3)
            guard let world = stage.pool(hosts: hosts) else { return }
            world.copyStatefile()
            world.powerOff(hosts - 1)
            let rest = HostSet(first: hosts - 1)
            let isRemoved = world.run(atMost: .seconds(40)) {
                $0.agrees(on: rest) && !$0.certificates.isEmpty
            }
            stage.expect(isRemoved, "the others go on without the host that has no power", in: world)
            world.run(for: .seconds(2))
            let epoch = world.view(of: 0).epoch
            world.restoreStatefile()
            world.run(for: .seconds(stage.chance.oneIn(2) ? 2 : 20))
            stage.expect(world.fenceCount == 0, "a restore causes no fence", in: world)
            stage.expect(
                world.ballotOnDisk(of: 0).decided.epoch == epoch,
                "the newest view is back",
                in: world
            )
            let isReported = world.saw { if case .readBackMismatch(.wentBack) = $0 { true } else { false } }
            stage.expect(isReported, "a host reports that the statefile went back", in: world)
            for host in 0..<hosts - 1 { world.powerOff(host) }
            world.run(for: .seconds(1))
            stage.mend(world)
        },
    ]

    /// Injects a fault that interrupts heartbeats for less than the network timeout Tn.
    ///
    /// Without heartbeats, the hosts could not detect the copies.
    private static func strike(_ host: Int, _ world: World, _ stage: Stage) {
        switch stage.chance.below(7) {
        case 0: world.crashDaemon(host)
        case 1: world.restartDaemon(host)
        case 2: world.freeze(host, for: stage.chance.span(.zero, world.settings.timing.watchdog / 2))
        case 3: world.loseSession(of: host)
        case 4: world.tearNextWrite(of: host)
        case 5: world.request(.moveMaster(HostIndex(stage.chance.below(world.all.count))), of: host)
        default: world.failNextRead(of: host)
        }
    }
}
