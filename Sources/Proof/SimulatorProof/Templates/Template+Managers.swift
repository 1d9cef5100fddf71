import LivesetEngine
import PoolModel
import Simulator

/// Situations for the manager's rules that random faults rarely reach.
extension Template {
    static let managers: [Template] = [
        Template(
            "hung-disk-server",
            "the server of one VM's disk hangs; no other VM and no other probe waits"
        ) {
            stage in
            let made = stage.pool(hosts: 3, .fast) {
                $0.hosts.guests = 6
                // NFS locks make the world run the services, whose facts carry the missing disks.
                $0.hosts.hasNFSLocks = true
            }
            guard let world = made else { return }
            world.run(for: .seconds(10))
            let codes = world.codesAgainstProtection(on: 0)
            stage.expect(codes == [], "a pool without faults is protected: \(codes ?? [])", in: world)
            guard let home = world.places(ofVM: 0).first else { return }
            let (sick, well) = ((home + 1) % 3, (home + 2) % 3)
            world.setDiskServer(of: 0, on: sick, hangs: true)
            world.run(for: .seconds(40))
            stage.expect(world.missingDisks(on: sick).count == 1, "only that disk is missing", in: world)
            world.powerOff(home)
            world.run(for: .seconds(30))
            stage.expect(world.places(ofVM: 0) == [well], "the VM starts where its disk is", in: world)
            world.setDiskServer(of: 0, on: sick, hangs: false)
            world.run(for: .seconds(20))
            stage.expect(world.missingDisks(on: sick).isEmpty, "the disk is back", in: world)
            stage.mend(world)
        },
        Template("true-account", "disks stall, a host dies, and both oracles have something to compare") {
            stage in
            guard let world = stage.pool(hosts: 3, .fast, { $0.hosts.guests = 6 }) else { return }
            world.run(for: .seconds(10))
            guard let host = world.places(ofVM: 0).first else { return }
            for fault in [ManagerFault.stallDisks, .resumeDisks] {
                world.strike(fault, on: host)
                world.run(for: .seconds(20))
            }
            world.disturb { world.powerOff(host) }
            world.run(for: .seconds(30))
            stage.mend(world)
            world.checkHistory()
            stage.keeps(world)
            let (outages, restarts) = world.judgedCounts
            stage.expect(
                restarts > 0 && outages == 2 * restarts,
                "judged: \(outages) and \(restarts)",
                in: world
            )
        },
        withVMs("vm-stays-down", "a VM fails again and again, and nothing else is wrong") { world in
            for _ in 0..<120 {
                for row in 0..<3 { world.strike(.failStart, on: row) }
                for row in world.places(ofVM: 0) { world.strike(.crashVM, on: row) }
                world.run(for: .milliseconds(500))
            }
            world.run(atMost: .seconds(600)) { !$0.places(ofVM: 0).isEmpty }
        },
        withVMs("removed-and-running", "a removed host runs its VMs unguarded, until it is rebooted") {
            world in
            world.request(.emergencyDisable, of: 2)
            world.run(for: .seconds(5))
            world.cutStorage(of: 2)
            world.cutNetwork(of: 2)
            world.run(for: .seconds(30))
            world.reboot(2)
        },
        withVMs("vms-for-a-new-life", "a host that was certified dead comes back and gets VMs again") {
            world in
            world.powerOff(2)
            world.run(for: .seconds(20))
            world.powerOn(2)
            world.run(for: .seconds(30))
            world.powerOff(1)
            world.run(for: .seconds(20))
        },
        withVMs("unreported-start", "a host starts a VM and cannot report it; then the master changes") {
            world in
            world.changeStorage { $0.lateWriteLandsOneIn = 0 }
            world.strike(.crashVM, on: 2)
            world.run(atMost: .seconds(10)) { $0.areGuestsPlaced }
            world.failStorage(of: 2)
            world.request(.moveMaster(HostIndex(1)), of: 0)
            world.run(for: .seconds(20))
        },
        withVMs("void-order", "a start order waits for a hung manager while the master changes") { world in
            world.strike(.crashVM, on: 2)
            _ = world.run(atMost: .seconds(5)) { $0.hasReportedEnd(on: 2) }
            world.strike(.stopManager, on: 2)
            world.run(for: .seconds(5))
            world.request(.moveMaster(HostIndex(1)), of: 0)
            world.run(for: .seconds(5))
        },
        withVMs("home-returns", "VMs are edited on another host, and then go back to their first one") {
            world in
            world.powerOff(2)
            world.run(for: .seconds(30))
            for host in 0..<2 { world.strike(.cycleByHand, on: host) }
            world.run(for: .seconds(20))
            world.powerOn(2)
            world.run(for: .seconds(30))
            world.powerOff(1)
            world.run(for: .seconds(30))
            world.strike(.cycleVMs, on: 2)
            world.run(for: .seconds(20))
        },
        withVMs("hand-start-on-a-stale-host", "a host returns, and somebody starts the VMs that it has lost")
        { world in
            world.powerOff(2)
            world.run(for: .seconds(30))
            world.strike(.startByHand, on: 2)
            world.powerOn(2)
            world.run(for: .seconds(30))
        },
        withVMs(
            "hand-start-while-disabled",
            "a host spends its number, gets VMs by hand, and is armed without its manager"
        ) { world in
            world.request(.disable, of: 0)
            world.run(for: .seconds(10))
            world.cycleWhileDisabled(on: 2, pause: .seconds(30))
            world.strike(.stopManager, on: 2)
            world.request(.enable, of: 0)
            world.run(for: .seconds(90))
        },
        withVMs(
            "reported-end",
            "a manager restarts after it has reported an end that the master has not read"
        ) { world in
            world.strike(.stopManager, on: 0)
            world.strike(.crashVM, on: 2)
            _ = world.run(atMost: .seconds(5)) { $0.hasReportedEnd(on: 2) }
            world.strike(.crashManager, on: 2)
            world.run(for: .seconds(10))
        },
        withVMs("order-without-a-daemon", "a host's daemon crashes as the order to restart a VM arrives") {
            world in
            world.strike(.crashVM, on: 2)
            _ = world.run(atMost: .seconds(5)) { $0.hasReportedEnd(on: 2) }
            world.crashDaemon(2)
            world.run(for: .seconds(10))
        },
        withVMs("migration-without-a-record", "VMs are migrated by hand between hosts without the statefile")
        { world in
            for host in 1...2 { world.failStorage(of: host) }
            world.work(.migrate, on: 1)
            world.run(for: .seconds(10))
            world.powerOff(1)
            world.run(for: .seconds(40))
        },
        withVMs("disk-added-to-a-held-vm", "a host dies as its VMs switch disks; then they get one more disk")
        { world in
            world.work(.beginCopy, on: 2)
            world.run(for: .seconds(5))
            world.work(.copyDisk, on: 2)
            world.powerOff(2)
            world.run(for: .seconds(30))
            for host in 0..<2 { world.work(.addDisk, on: host) }
            world.run(for: .seconds(10))
        },
        Template("cold-move", "a stopped VM is defined and edited on another host, and undefined much later")
        { stage in
            guard let world = stage.pool(hosts: 2, .fast, { $0.hosts.guests = 1 }) else { return }
            world.run(for: .seconds(10))
            let home = world.hasRunningVMs(0) ? 0 : 1
            world.request(.disable, of: 0)
            for (action, host) in [
                (HandAction.destroy, home), (.migrateOffline, home), (.edit, 1 - home), (.undefine, home),
            ] {
                world.run(for: .seconds(15))
                world.work(action, on: host)
            }
            world.run(for: .seconds(15))
            world.strike(.startByHand, on: 1 - home)
            world.run(for: .seconds(10))
            stage.keeps(world)
            stage.expect(
                world.hasRunningVMs(1 - home) && world.haveVMsBootedEdited,
                "it runs there, with the edit",
                in: world
            )
        },
        withVMs("migrated-out", "VMs are migrated out of the pool, and their host dies") { world in
            world.work(.migrateOut, on: 2)
            world.run(for: .seconds(10))
            world.powerOff(2)
            world.run(for: .seconds(30))
        },
        withVMs(
            "migrated-out-unheard",
            "VMs are migrated out of the pool from a host without the statefile, which then withdraws"
        ) { world in
            world.failStorage(of: 2)
            world.run(for: .seconds(10))
            world.work(.migrateOut, on: 2)
            world.run(for: .seconds(5))
            world.cutNetwork(of: 2)
            world.run(for: .seconds(40))
        },
        withVMs(
            "new-disk-beside-old-copy",
            "one host has old copies of VMs, and another gets them with new disks as its manager hangs"
        ) { world in
            world.work(.migrateOffline, on: 0)
            world.run(for: .seconds(10))
            // After its pause, this manager reads the loss together with the third host's last sign of life.
            world.strike(.stopManager, on: 1)
            world.work(.replaceDisk, on: 0)
            world.run(for: .seconds(8))
            world.strike(.continueManager, on: 1)
            world.run(for: .seconds(40))
        },
        withVMs("death-in-disk-move", "a host dies as it switches a guest to the copy of its disk") { world in
            world.strike(.moveDisks, on: 2)
            _ = world.run(atMost: .seconds(30)) { $0.hasSwitchedDisk(isWritten: false) }
            world.powerOff(2)
            world.run(for: .seconds(60))
        },
        withVMs("death-after-disk-move", "a host dies as a guest first writes to the copy of its disk") {
            world in
            world.strike(.moveDisks, on: 2)
            _ = world.run(atMost: .seconds(30)) { $0.hasSwitchedDisk(isWritten: true) }
            world.powerOff(2)
            world.run(for: .seconds(60))
        },
        withVMs("old-disk-put-back", "disks are moved, and a tool defines the old text again") { world in
            for action in [HandAction.copyDisk, .defineOld, .destroy] {
                world.work(action, on: 2)
                world.run(for: .seconds(10))
            }
        },
        withVMs("broken-migration", "the source's libvirtd is down when its migrations should end") { world in
            world.strike(.migrateVMs, on: 2)
            _ = world.run(atMost: .seconds(10)) {
                $0.metFeatures.contains(FeaturePair(.migration, .migration))
            }
            world.strike(.stopHypervisor, on: 2)
            world.run(for: .seconds(10))
        },
        withVMs("failed-report", "the write that reports a crash fails") { world in
            world.changeStorage { $0.lateWriteLandsOneIn = 0 }
            world.failStorage(of: 2)
            world.strike(.crashVM, on: 2)
            world.run(for: .seconds(2))
        },
        withVMs("vm-crashes", "a VM crashes on a healthy host") { $0.strike(.crashVM, on: 2) },
    ]

    /// Plays `faults` on three hosts with six VMs, repairs everything, and expects every VM to run.
    private static func withVMs(
        _ name: String,
        _ summary: String,
        _ faults: @escaping @Sendable (World) -> Void
    ) -> Template {
        Template(name, summary) { stage in
            guard let world = stage.pool(hosts: 3, .fast, { $0.hosts.guests = 6 }) else { return }
            world.run(for: .seconds(10))
            faults(world)
            stage.mend(world)
            world.run(for: .seconds(20))
            stage.keeps(world)
            stage.expect(world.areGuestsPlaced, "every VM runs", in: world)
        }
    }
}
