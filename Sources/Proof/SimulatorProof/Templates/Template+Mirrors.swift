import PoolModel
import Simulator

/// What mirrors promise beyond safety: a VM goes on, or comes back, without the operator.
extension Template {
    static let mirrors: [Template] = [
        withMirror("mirror-failover", "the VM restarts on the second copy") { stage, world, vm in
            world.powerOff(0)
            world.run(for: .seconds(30))
            stage.expect(world.places(ofVM: vm) == [1], "it runs on the other host", in: world)
        },
        withMirror("mirror-old-copy", "the VM waits for the host that has written alone") {
            stage,
            world,
            vm in
            world.strike(.cutMirrors, on: 0)
            world.run(for: .seconds(20))
            world.powerOff(0)
            world.run(for: .seconds(40))
            stage.expect(world.places(ofVM: vm).isEmpty, "it does not run", in: world)
        },
        withMirror("mirror-no-links", "a host that is about to be removed does not write alone") {
            stage,
            world,
            vm in
            world.cutNetwork(of: 0)
            world.run(for: .seconds(50))
            stage.expect(world.places(ofVM: vm) == [1], "it runs on the other host", in: world)
        },
        withMirror("mirror-spared", "the host with the only current copy loses the statefile") {
            stage,
            world,
            vm in
            world.strike(.failVolumes, on: 1)
            world.run(for: .seconds(15))
            world.cutStorage(of: 0)
            world.run(for: .seconds(30))
            stage.expect(world.places(ofVM: vm) == [0], "its host is not reset", in: world)
        },
        withMirror("mirror-hung-disk", "the VM leaves a host whose disk hangs", hasServices: true) {
            stage,
            world,
            vm in
            world.strike(.hangVolumes, on: 0)
            world.run(for: .seconds(45))
            stage.expect(world.places(ofVM: vm) == [1], "it runs on the other host", in: world)
            stage.expect(world.stalledSeconds(in: 20).longest <= 15, "it writes there", in: world)
        },
        withMirror("mirror-hung-disk-stays", "a VM that could not restart waits", hasServices: true) {
            stage,
            world,
            vm in
            for host in 0..<2 { world.cutStorage(of: host) }
            world.strike(.hangVolumes, on: 0)
            world.run(for: .seconds(45))
            stage.expect(world.places(ofVM: vm) == [0], "it is not killed", in: world)
        },
        withMirror("mirror-hung-peer", "the guest goes on without a peer that hangs", recovery: 160) {
            stage,
            world,
            _ in
            world.strike(.hangVolumes, on: 1)
            let stalls = world.stalledSeconds(in: 180)
            stage.expect(stalls.longest <= 15, "no write waits for more than 15 s", in: world)
            stage.expect(stalls.total <= 45, "the peer is tried less and less often", in: world)
        },
        withMirror("mirror-small-frames", "a link without large frames stalls once") { stage, world, _ in
            world.strike(.dropLargeFrames, on: 1)
            stage.expect(world.stalledSeconds(in: 180).total <= 15, "the link is not used again", in: world)
        },
    ]

    /// A pool of two; `faults` gets the number of a mirrored VM on the first host.
    ///
    /// Both copies must be current `recovery` seconds after the repair. A host counts as a refuge only
    /// with its facts, which the service loop reports.
    private static func withMirror(
        _ name: String,
        _ summary: String,
        recovery: Double = 40,
        hasServices: Bool = false,
        _ faults: @escaping @Sendable (Stage, World, Int) -> Void
    ) -> Template {
        Template(name, summary) { stage in
            let world = stage.pool(hosts: 2, .fast) {
                ($0.hosts.guests, $0.hosts.hasNFSLocks) = (2, hasServices)
            }
            guard let world else { return }
            world.run(for: .seconds(10))
            world.strike(.mirrorDisks, on: 0)
            world.run(for: .seconds(20))
            stage.expect(Array(world.usedMirrors.values) == [true], "one VM is mirrored", in: world)
            faults(stage, world, world.places(ofVM: 0) == [0] ? 0 : 1)
            stage.mend(world)
            world.run(for: .seconds(recovery))
            stage.keeps(world)
            stage.expect(world.areGuestsPlaced, "every VM runs, with two current copies", in: world)
        }
    }
}

extension World {
    /// Runs for some seconds, and counts those in which the mirror's writes waited.
    fileprivate func stalledSeconds(in count: Int) -> (longest: Double, total: Int) {
        (0..<count).reduce(into: (0, 0)) { stalls, _ in
            run(for: .seconds(1))
            let seconds = mirrorStall().inSeconds
            stalls = (max(stalls.longest, seconds), stalls.total + (seconds > 0 ? 1 : 0))
        }
    }
}
