import LivesetEngine
import PoolModel
import Simulator

/// Situations in which the state of a former incarnation is missing or changed ([INC-2], [INC-3], [FAULT-8]).
extension Template {
    static let twins: [Template] = [
        Template("own-file-gone", "a member's own file is gone when its daemon restarts") { stage in
            let pool = stage.pool(hosts: 3) {
                $0.hosts.guests = 3
                $0.hosts.keepsDescriptor = true
            }
            guard let world = pool else { return }
            world.loseOwnFile(1)
            world.crashDaemon(1)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.keeps(world)
            stage.mend(world)
        },
        Template("clone", "a clone starts beside its original, whose daemon stalls for a while") {
            stage in
            let pool = stage.pool(hosts: 3) { $0.hosts.guests = 3 }
            guard let world = pool else { return }
            let isOffline = stage.chance.oneIn(2)
            world.startClone(of: 1, withFile: stage.chance.oneIn(2), reachesOnlyStorage: isOffline)
            world.run(for: stage.chance.span(.seconds(2), .seconds(7)))
            world.freeze(1, for: world.settings.timing.watchdog * 3 / 4)
            world.run(atMost: world.settings.timing.certainlyDead * 2) { $0.fenceCount > 0 }
            stage.expect(!world.hasCloneWithNumber, "the clone takes no number", in: world)
            // A clone with the same address receives half of the heartbeats, which can cause a real
            // partition.
            stage.expect(!isOffline || world.fenceCount == 0, "the original is not fenced", in: world)
            stage.mend(world)
        },
        Template("forgotten-clone", "a host returns under a lower number than its clone, which one peer saw")
        {
            stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.powerOff(1)
            world.run(for: .seconds(20))
            world.startClone(of: 1, reachesOnlyStorage: true)
            world.run(for: .seconds(40))
            world.removeClones()
            world.run(for: .seconds(2))
            world.spoilSlot(of: 1)
            world.run(for: .seconds(3))
            world.restartDaemon(0)
            world.run(for: .seconds(15))
            world.cutStorage(of: 2)
            world.cutLinks(between: 2, and: 1)
            world.powerOn(1)
            world.run(for: .seconds(15))
            world.cutStorage(of: 1)
            world.run(for: .seconds(1))
            world.spoilSlot(of: 1)
            world.healStorage(of: 2)
            world.run(for: .seconds(1))
            world.healEverything()
            world.run(for: .seconds(200))
            stage.expect(world.fenceCount == 0, "nobody fences", in: world)
            stage.mend(world)
        },
        Template("old-sequences", "a daemon restarts after an hour, and cannot read its own slot") {
            stage in
            let pool = stage.pool(hosts: 3) { $0.hosts.keepsDescriptor = true }
            guard let world = pool else { return }
            world.run(for: .seconds(3600))
            world.spoilSlot(of: 1, .torn)
            world.crashDaemon(1)
            world.run(for: .seconds(60))
            world.cutNetwork(of: 0)
            world.cutNetwork(of: 1)
            world.cutNetwork(of: 2)
            world.run(for: .seconds(60))
            stage.expect(world.fenceCount == 0, "the whole network is gone, and nobody fences", in: world)
            stage.mend(world)
        },
        Template("outages-of-all", "the whole pool loses storage and network three times") { stage in
            let pool = stage.pool(hosts: 3) { $0.hosts.selfFenceLimit = 3 }
            guard let world = pool else { return }
            for _ in 0..<3 {
                world.cutAllStorage()
                for host in 0..<3 { world.cutNetwork(of: host) }
                world.run(for: .seconds(30))
                world.healEverything()
                world.run(for: .seconds(60))
            }
            stage.expect(world.runUntilWhole(atMost: .seconds(60)), "the pool comes back", in: world)
            let isAnyQuarantined = world.saw {
                if case .phaseChanged(_, to: .quarantined) = $0 { true } else { false }
            }
            stage.expect(!isAnyQuarantined, "nobody is quarantined for it", in: world)
        },
        Template("same-name-at-first", "two hosts of one name start for the first time together") { stage in
            let world = stage.world(hosts: 2) { $0.hosts.bootTime = .seconds(2)...TimeSpan.seconds(2) }
            world.startClone(of: 0, withFile: false)
            world.run(for: .seconds(30))
            stage.keeps(world)
            stage.mend(world)
        },
        Template("last-is-held-out", "a host stays out, and then all others lose their power") { stage in
            let pool = stage.pool(hosts: 3) { $0.hosts.selfFenceLimit = 1 }
            guard let world = pool else { return }
            world.request(.fence(HostIndex(2)), of: 2)
            world.run(for: .seconds(20))
            stage.expect(world.phase(of: 2) == .quarantined, "it stays out", in: world)
            world.powerOff(0)
            world.powerOff(1)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.phase(of: 2) == .joining, "it wants to join after all", in: world)
            stage.keeps(world)
        },
        Template("clone-after-hung-ballot", "a clone takes over while a ballot write of its original hangs") {
            stage in
            let pool = stage.pool(hosts: 3) {
                $0.storage.lateWriteLandsOneIn = 1
                $0.storage.latestLanding = .seconds(90)
            }
            guard let world = pool else { return }
            world.startClone(of: 0, reachesOnlyStorage: false)
            world.run(for: .seconds(2))
            world.interrupt(0, Interruption(before: .ballotWrite, .stallAfterSlot))
            world.request(.moveMaster(HostIndex(1)), of: 0)
            world.run(for: .seconds(3))
            world.powerOff(0)
            world.run(for: .seconds(20))
            for step in 0..<8 {
                world.request(.moveMaster(HostIndex(1 + step % 2)), of: 1)
                world.run(for: .seconds(3))
            }
            world.healStorage(of: 0)
            world.run(for: .seconds(100))
            stage.expect(world.hasCloneWithNumber, "the clone takes over", in: world)
            stage.keeps(world)
        },
        cloneOfHostWithoutStorage("clone-while-all-lost", "a clone has storage while no member has") {
            world in
            for host in 1...2 { world.cutStorage(of: host) }
        },
        cloneOfHostWithoutStorage("clone-of-vouched", "a clone watches a host that lives on vouches") { _ in
        },
        cloneOfHostWithoutStorage("clone-of-unguarded", "a clone watches a host that runs unguarded") {
            world in
            world.run(for: .seconds(5))
            world.request(.emergencyDisable, of: 0)
        },
        Template("clone-of-unmarked", "a clone replaces an unguarded host that no view can mark") { stage in
            let pool = stage.pool(hosts: 3) { ($0.majorityLease, $0.storage.portals) = (.zero, 2) }
            guard let world = pool else { return }
            world.setGuests(0, running: true)
            // A daemon that starts with a dead portal stays in its late-write wait, and decides no view.
            for host in 1...2 {
                world.setPortal(0, of: host, isCut: true)
                world.run(for: .seconds(10))
                world.crashDaemon(host)
                world.run(for: .seconds(10))
            }
            world.cutStorage(of: 0)
            world.request(.emergencyDisable, of: 0)
            world.run(for: .seconds(10))
            world.cutNetwork(of: 0)
            world.startClone(of: 0, reachesOnlyStorage: true)
            world.run(for: .seconds(60))
            stage.expect(world.phase(of: 0) == .unguarded, "the original runs on", in: world)
            stage.expect(world.hasCloneWithNumber, "no mark keeps the clone out", in: world)
            stage.keeps(world)
        },
    ]

    /// Host 0 runs guests without its storage.
    ///
    /// A clone watches its row, and then host 0 loses its network too.
    private static func cloneOfHostWithoutStorage(
        _ name: String,
        _ summary: String,
        _ prepare: @escaping @Sendable (World) -> Void
    ) -> Template {
        Template(name, summary) { stage in
            // Turn the majority lease off: its wait would hide a missing wait for the other leases.
            guard let world = stage.pool(hosts: 3, .fast, { $0.majorityLease = .zero }) else { return }
            world.setGuests(0, running: true)
            world.cutStorage(of: 0)
            prepare(world)
            world.startClone(of: 0, reachesOnlyStorage: true)
            world.run(for: .seconds(40))
            stage.expect(
                !world.hasCloneWithNumber,
                "the clone takes no number while its original lives",
                in: world
            )
            world.cutNetwork(of: 0)
            for host in 1...2 { world.healStorage(of: host) }
            world.run(for: .seconds(8))
            stage.expect(
                !world.hasCloneWithNumber,
                "the clone waits for D after its original was heard",
                in: world
            )
            world.run(for: .seconds(40))
            stage.keeps(world)
        }
    }
}
