import LivesetEngine
import PoolModel
import Simulator

/// Situations in which a majority lives on without storage ([LEASE-Q], [DEAD-1] (d)).
extension Template {
    static let majorities: [Template] = stalls + silentMajorities + olderViews

    /// The survivors of a death must stay.
    private static let stalls: [Template] = [
        Template("stalling-death", "a minority dies, and that stalls the storage unevenly for 5 to 110 s") {
            stage in
            let hosts = 3 + stage.chance.below(5)
            guard let world = stage.pool(hosts: hosts, .standard) else { return }
            var victims = HostSet()
            let count = 1 + stage.chance.below((hosts - 1) / 2)
            while victims.count < count { victims.insert(HostIndex(stage.chance.below(hosts))) }
            let (timing, length) = (world.settings.timing, stage.chance.span(.seconds(5), .seconds(110)))
            world.powerOff(
                victims,
                stallingStorageFor: length,
                spread: stage.chance.span(.zero, .seconds(20))
            )
            // Each of several dead hosts may have promised to another until it died.
            world.run(for: length + timing.certainlyDead + .seconds(3) + (count > 1 ? timing.grace : .zero))
            stage.expect(world.fenceCount == 0, "nobody fences", in: world)
            stage.expect(
                victims.allSatisfy { world.isCertified($0.row) },
                "the dead are certified",
                in: world
            )
            stage.mend(world)
        },
        Template("stall-at-publication", "the stall begins while the removal of the dead host is published") {
            stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.interrupt(0, Interruption(before: .publication, .stallStorage))
            world.powerOff(2)
            world.run(atMost: .seconds(10)) { !$0.reachesStorage(0) }
            world.cutStorage(of: 1)
            world.run(for: .seconds(30))
            for host in 0..<2 {
                world.at(world.now + stage.chance.span(.zero, .seconds(10))) { $0.healStorage(of: host) }
            }
            world.run(for: .seconds(40))
            stage.expect(
                world.fenceCount == 0 && world.isCertified(2),
                "only the dead host is gone",
                in: world
            )
            stage.mend(world)
        },
        Template("dead-and-blind", "one host dies, and another loses its storage: nobody waits for Tm") {
            stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.powerOff(2)
            world.cutStorage(of: 1)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(
                world.fenceCount == 0 && world.isCertified(2),
                "only the dead host is gone",
                in: world
            )
            stage.mend(world)
        },
    ]

    /// Host 0 has the storage, and must outwait the others.
    private static let silentMajorities: [Template] = [
        Template("silent-majority", "two of three live on each other, and the third may reboot") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.breakSysrq(1)
            world.cutOff(world.rows(1, 2))
            if stage.seed % 2 == 0 { world.reboot(0) }
            world.run(for: world.settings.majorityLease)
            stage.expect(world.fenceCount == 0, "the majority lives for Tm", in: world)
            world.run(for: world.settings.timing.certainlyDead * 4)
            stage.expect(world.isCertified(1) && world.isCertified(2), "both are certified", in: world)
            stage.mend(world)
        },
        Template("silent-half", "two of four are no majority, and nobody waits for them") { stage in
            guard let world = stage.pool(hosts: 4) else { return }
            world.cutOff(world.rows(2, 3))
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.isCertified(2) && world.isCertified(3), "both are certified", in: world)
            stage.mend(world)
        },
        Template("partner-gives-up", "one host of a silent majority learns of its removal") { stage in
            guard let world = livingMajority(stage) else { return }
            world.healLinks(between: 0, and: 2)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.isCertified(1), "the other is certified before Tm is over", in: world)
            stage.mend(world)
        },
        Template("partner-confirmed", "one host of a silent majority is called dead, and goes on echoing") {
            stage in
            guard let world = livingMajority(stage) else { return }
            world.request(.confirmDead(HostIndex(2)), of: 0)
            world.run(for: world.settings.timing.certainlyDead * 3)
            stage.expect(!world.isCertified(1), "the other is still waited for", in: world)
        },
        Template("partner-replaced", "a clone waits for a host of a silent majority, until that is off") {
            stage in
            guard let world = livingMajority(stage) else { return }
            world.startClone(of: 2, withFile: stage.chance.oneIn(2), reachesOnlyStorage: true)
            world.run(for: world.settings.timing.certainlyDead * 3)
            guard stage.expect(!world.hasCloneWithNumber, "the clone takes no number", in: world) else {
                return
            }
            world.powerOff(2)
            world.confirmOriginalDead(2)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.isCertified(1), "the other is certified before Tm is over", in: world)
        },
        Template("late-age", "the last voucher of a majority states its promises more than D later") {
            stage in
            guard let world = stage.pool(hosts: 5) else { return }
            let majority = world.rows(2, 3, 4)
            world.cutOff(majority, from: world.rows(0))
            world.run(for: .seconds(30))
            world.cutOff(majority)
            world.cutStorage(of: 1)
            world.run(for: world.settings.timing.certainlyDead * 2)
            world.healStorage(of: 1)
            world.run(for: world.settings.majorityLease + world.settings.timing.certainlyDead)
            stage.expect(world.fenced == majority && world.isCertified(2), "the majority is gone", in: world)
        },
    ]

    /// The silent hosts hold another view than the certifier would guess.
    private static let olderViews: [Template] = [
        Template("shrinks-in-steps", "a silent majority is removed one by one") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.cutOff(world.rows(1, 2))
            world.request(.fence(HostIndex(2)), of: 0)
            world.run(for: world.settings.timing.certainlyDead * 3)
            stage.expect(world.members(of: 0) == world.rows(0), "both are removed", in: world)
            stage.mend(world)
        },
        Template("admitted-and-silent", "a majority lives in a view that none of its slots shows") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.powerOff(2)
            world.run(atMost: .seconds(40)) { $0.isCertified(2) }
            for host in 1...2 { world.interrupt(host, Interruption(before: .adoption, .stallStorage)) }
            world.powerOn(2)
            world.run(atMost: .seconds(60)) { !$0.reachesStorage(1) && !$0.reachesStorage(2) }
            world.run(for: .seconds(3))
            world.cutOff(world.rows(1, 2))
            world.run(for: .seconds(8))
            // The next run has never seen that view.
            if stage.seed % 2 == 0 { world.crashDaemon(0) }
            world.run(for: world.settings.timing.certainlyDead * 3)
            stage.mend(world)
        },
    ]

    /// Hosts 1 and 2 have lived on each other for so long that only [DEAD-1] (d) delays their certificates.
    private static func livingMajority(_ stage: Stage) -> World? {
        guard let world = stage.pool(hosts: 3) else { return nil }
        world.cutOff(world.rows(1, 2))
        world.run(for: world.settings.timing.certainlyDead * 2)
        return stage.expect(world.fenceCount == 0, "the majority lives on", in: world) ? world : nil
    }
}

extension World {
    /// The hosts lose their storage, and their links to `others`; by default to all others.
    fileprivate func cutOff(_ hosts: HostSet, from others: HostSet? = nil) {
        for host in hosts {
            cutStorage(of: host.row)
            for other in others ?? all.subtracting(hosts) { cutLinks(between: host.row, and: other.row) }
        }
    }
}
