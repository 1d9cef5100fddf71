import LivesetEngine
import PoolModel
import Simulator

/// The fence that can be taken back (decision 0240).
extension Template {
    static let gates: [Template] = outages + spares + certificatesOfGates + barriers

    private static func usual(_ settings: inout EngineSettings) {
        settings.channelLimit = Timing.standardChannelLimit
    }

    private static let outages: [Template] = [
        Template("gated-switch-reboots", "all hosts lose both channels, and one port returns late") { stage in
            guard let (world, victim) = stage.gatedPool(hosts: 2 + stage.chance.below(3), configure: usual)
            else { return }
            world.limitFences(to: 0)
            for host in world.all { world.unplug(host.row) }
            world.run(for: .seconds(180))
            stage.expect(world.all.allSatisfy { world.isIsolated($0.row) }, "all wait", in: world)
            for host in world.all where host.row != victim { world.plug(host.row) }
            world.cutNetwork(of: victim)
            world.run(for: .seconds(30))
            stage.mend(world)
        },
        Template("voucher-withdraws", "an empty host returns during a removal of two, and promises first") {
            stage in
            let made = stage.gatedPool {
                $0.hosts.empty = HostSet(HostIndex(0))
                $0.storage.latency = .milliseconds(50)...TimeSpan.milliseconds(120)
            }
            guard let (world, _) = made else { return }
            for host in 0...1 { world.silenceNetwork(of: host) }
            world.cutStorage(of: 0)
            world.failStorage(of: 1)
            world.run(for: stage.chance.span(.seconds(5), .seconds(5.8)))
            world.plug(0)
            world.run(for: .seconds(15))
            stage.mend(world)
        },
        Template("gated-storage-returns-last", "the hosts open their gates on each other's word") { stage in
            guard let (world, _) = stage.gatedPool() else { return }
            world.limitFences(to: 0)
            for host in world.all { world.unplug(host.row) }
            world.run(for: .seconds(60))
            for host in world.all { world.healNetwork(of: host.row) }
            world.run(for: .seconds(5))
            stage.expect(!world.all.contains { world.isIsolated($0.row) }, "all gates are open", in: world)
            stage.mend(world)
        },
        Template("isolation-limit", "nobody returns, and all hosts reset in the end") { stage in
            guard let (world, _) = stage.gatedPool() else { return }
            for host in world.all { world.unplug(host.row) }
            world.run(for: Timing.standardIsolationLimit)
            stage.expect(world.fenceCount == 0, "all wait until the limit", in: world)
            world.run(for: .seconds(10))
            stage.expect(world.fenced == world.all, "all reset", in: world)
            stage.mend(world)
        },
        Template("isolated-but-heard", "a host is heard, but hears nobody and has no storage") { stage in
            guard let (world, victim) = stage.gatedPool(configure: usual)
            else { return }
            world.cutStorage(of: victim)
            for host in world.all where host.row != victim { world.cutLink(from: host.row, to: victim) }
            world.run(for: .seconds(15))
            stage.expect(world.certificates.first?.host.row == victim, "it is certified", in: world)
            stage.mend(world)
        },
    ]

    private static let spares: [Template] = [
        Template("spare-helps-back", "closed gates cut the statefile, and only an empty host reaches it") {
            stage in
            let kernel: (inout WorldSettings) -> Void = { $0.storage.isBehindKernel = true }
            guard
                let (world, spare) = stage.gatedPool(
                    hosts: 2 + stage.chance.below(2),
                    kernel,
                    configure: usual
                )
            else { return }
            world.limitFences(to: 0)
            world.setGuests(spare, running: false)
            world.failPersists(spare)
            for host in world.all { world.unplug(host.row) }
            world.run(for: .seconds(180))
            stage.expect(
                world.all.allSatisfy { world.isIsolated($0.row) == ($0.row != spare) },
                "only its gate is open",
                in: world
            )
            for host in world.all { world.plug(host.row) }
            world.run(for: .seconds(5))
            stage.expect(!world.all.contains { world.isIsolated($0.row) }, "all gates are open", in: world)
            stage.mend(world)
        },
        Template("spare-is-cut-off", "it is certified with an open gate, and joins again without a reset") {
            stage in
            guard let (world, spare) = stage.gatedPool() else { return }
            world.limitFences(to: 0)
            world.setGuests(spare, running: false)
            world.unplug(spare)
            world.run(
                for: stage.chance.oneIn(2) ? .seconds(20) : Timing.standardIsolationLimit + .seconds(20)
            )
            stage.expect(world.isOut(spare) && !world.isIsolated(spare), "it is removed", in: world)
            stage.mend(world)
        },
        Template("spare-gets-old-proofs", "the first echoes after an outage are almost a lease old") {
            stage in
            guard let (world, spare) = stage.gatedPool(hosts: 2, configure: usual) else { return }
            world.setGuests(spare, running: false)
            for host in world.all { world.unplug(host.row) }
            world.run(for: .seconds(20))
            let grace = world.settings.timing.grace
            world.changeNetwork { $0.delay = grace * 0.3...grace * 0.4 }
            for host in world.all { world.healNetwork(of: host.row) }
            world.run(for: .seconds(20))
            world.changeNetwork { $0.delay = .zero ... .milliseconds(1) }
            stage.mend(world)
        },
    ]

    private static let certificatesOfGates: [Template] = [
        Template("gated-host-dies", "a gated host is certified after the shorter D") { stage in
            guard let (world, victim) = stage.gatedPool() else { return }
            world.powerOff(victim)
            world.run(for: world.settings.timing.gatedDead + .seconds(1.5))
            stage.expect(world.certificates.first?.host.row == victim, "it is certified", in: world)
            stage.mend(world)
        },
        Template("isolated-host-returns", "its cable is back at any time, before or after its removal") {
            stage in
            guard let (world, victim) = stage.gatedPool() else { return }
            for _ in 0..<6 where stage.keeps(world) {
                world.unplug(victim)
                world.run(for: stage.chance.span(.seconds(3), .seconds(8)))
                if stage.chance.oneIn(2) { world.failNextRead(of: victim) }
                if stage.chance.oneIn(2) { world.healStorage(of: victim) } else { world.plug(victim) }
                world.run(for: .seconds(5))
                stage.mend(world)
                world.run(for: .seconds(12))
            }
        },
        Template("isolated-write-lands", "a host returns between a certifier's read and its view") { stage in
            guard let (world, victim) = stage.gatedPool(hosts: 2) else { return }
            let other = 1 - victim
            for host in world.all { world.unplug(host.row) }
            world.run(for: .seconds(10))
            world.reboot(other)
            world.healStorage(of: other)
            world.interrupt(other, Interruption(before: .ballotWrite, .freeze(.seconds(3))))
            world.run(atMost: .seconds(60)) {
                $0.saw(on: other) { if case .frozen = $0 { true } else { false } }
            }
            world.healStorage(of: victim)
            world.run(for: .seconds(30))
            stage.mend(world)
        },
        Template("gate-stored-late", "the fence loop stands still between its look and the store") { stage in
            guard let (world, victim) = stage.gatedPool() else { return }
            world.breakSysrq(victim)
            world.unplug(victim)
            world.run(for: .seconds(2.5))
            world.interrupt(victim, Interruption(before: .feed, .freeze(.seconds(1.4))))
            world.run(for: .seconds(10))
            stage.mend(world)
        },
    ]

    private static let barriers: [Template] = [
        Template("barrier-lost", "an isolated host that finds a barrier missing resets") { stage in
            guard let (world, victim) = stage.gatedPool() else { return }
            world.unplug(victim)
            world.run(for: .seconds(20))
            stage.expect(world.fenceCount == 0 && world.isOut(victim), "it waits, and is removed", in: world)
            world.loseBarrier(of: victim, isFilter: stage.chance.oneIn(2))
            world.run(for: .seconds(3))
            stage.expect(world.fenceCount(of: victim) == 1, "it resets", in: world)
            stage.mend(world)
        },
        Template("queue-sticks", "a host whose port does not drain resets before its certificate") { stage in
            guard let (world, victim) = stage.gatedPool(.standard) else { return }
            world.stickQueue(of: victim)
            if stage.chance.oneIn(2) { world.breakSysrq(victim) }
            world.unplug(victim)
            world.run(for: .seconds(30))
            stage.expect(world.fenceCount(of: victim) == 1, "it resets", in: world)
            stage.mend(world)
        },
        Template("gate-before-its-mark", "a host whose gate no view marks resets as ever") { stage in
            guard let (world, victim) = stage.gatedPool() else { return }
            world.bypassGate(of: victim)
            world.run(for: .seconds(10))
            // Without its storage, the host cannot ask for the mark again.
            world.cutStorage(of: victim)
            world.endBypass(of: victim)
            world.run(for: .seconds(3))
            world.cutNetwork(of: victim)
            world.run(for: .seconds(20))
            stage.expect(world.fenceCount(of: victim) == 1, "it resets", in: world)
            stage.mend(world)
        },
        Template("gate-bypassed", "a VM that bypasses the gate waits until its host has no mark") { stage in
            guard let (world, _) = stage.gatedPool(hosts: 2, { $0.hosts.guests = 1 }),
                stage.expect(world.run(atMost: .seconds(60)) { $0.areGuestsPlaced }, "it runs", in: world),
                let home = world.places(ofVM: 0).first
            else { return }
            world.bypassGate(of: 1 - home)
            world.powerOff(home)
            world.run(for: .seconds(30))
            stage.expect(world.places(ofVM: 0) == [1 - home], "it is restarted", in: world)
            stage.mend(world)
        },
    ]
}

extension Stage {
    /// A whole pool in which every host has a gate, and one of its hosts.
    fileprivate func gatedPool(
        hosts: Int = 3,
        _ change: (inout WorldSettings) -> Void = { _ in },
        configure: (inout EngineSettings) -> Void = { _ in }
    ) -> (World, Int)? {
        gatedPool(.fast, hosts: hosts, change, configure: configure)
    }

    fileprivate func gatedPool(
        _ choice: TimingChoice,
        hosts: Int = 3,
        _ change: (inout WorldSettings) -> Void = { _ in },
        configure: (inout EngineSettings) -> Void = { _ in }
    ) -> (World, Int)? {
        let gated = pool(
            hosts: hosts,
            choice,
            {
                $0.hosts.gated = HostSet(first: hosts)
                change(&$0)
            },
            configure: configure
        )
        gated?.run(for: chance.span(.zero, .seconds(1)))
        return gated.map { ($0, chance.below(hosts)) }
    }
}

extension World {
    /// Pulls the one cable that carries a host's heartbeats and storage.
    fileprivate func unplug(_ host: Int) {
        cutNetwork(of: host)
        cutStorage(of: host)
    }

    fileprivate func plug(_ host: Int) {
        healNetwork(of: host)
        healStorage(of: host)
    }
}
