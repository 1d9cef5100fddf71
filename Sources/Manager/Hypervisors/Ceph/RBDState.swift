package import CephAccess
package import ManagerAPI
package import PoolModel

/// What this host knows about RBD disks, from Ceph's answers to its probes.
package struct RBDState: Sendable {
    /// An emulator of this host whose guest has been resumed.
    package struct Run: Equatable, Sendable {
        package var pid: Int32
        /// The identities of the disks that the emulator has open.
        package var disks: Set<String>
        package var hasDiskError = false

        package init(pid: Int32, disks: Set<String>) {
            self.pid = pid
            self.disks = disks
        }
    }

    /// One request to Ceph.
    package struct Look: Sendable {
        package let account: CephAccount
        package let disks: [RBDDisk]
        package let checksCapabilities: Bool
        package let living: [String]
        /// By UUID: the emulators that ran before the request began.
        package let runs: [String: Run]
    }

    private struct Check {
        var error: CephError?
        var missingRight: CephError?
        /// Two probes in a row have failed, so the other hosts have had time to probe too.
        var isLost = false
        /// An emulator has changed while Ceph was asked.
        var isStale = false
        var provedAt = MonotonicInstant.distantPast
    }

    private struct RunState {
        var run: Run
        var clients: [RBDDisk: String] = [:]
        /// Since when the emulator fails on a disk that this host can read.
        var failingSince: [RBDDisk: MonotonicInstant] = [:]
        var writeBan: String?
    }

    /// By UUID; only the VMs that have RBD disks.
    package private(set) var vms: [String: (disks: [RBDDisk], isDesiredOn: Bool)] = [:]
    /// This host's address as Ceph sees it.
    package private(set) var ip: String?
    /// By UUID: the watchers that were there before the VM's last start on this host.
    package var predecessors: [String: Set<String>] = [:]
    private var checks: [RBDDisk: Check] = [:]
    private var runs: [String: RunState] = [:]

    /// How long an emulator may fail on a readable disk before it counts as blocklisted.
    ///
    /// A blocklist entry can come and go between two probes; then only the emulator's errors show it.
    private static let failingLimit = TimeSpan.seconds(20)

    package init() {}

    package mutating func track(_ uuid: String, disks: [RBDDisk], isDesiredOn: Bool) {
        vms[uuid] = disks.isEmpty ? nil : (disks, isDesiredOn)
    }

    package mutating func keep(_ uuids: Set<String>) {
        vms = vms.filter { uuids.contains($0.key) }
        predecessors = predecessors.filter { uuids.contains($0.key) }
        let disks = Set(vms.values.flatMap(\.disks))
        checks = checks.filter { disks.contains($0.key) }
    }

    /// Takes the emulators that run now, by UUID; returns the disks whose probes have become due.
    package mutating func update(_ present: [String: Run]) -> [RBDDisk] {
        runs = runs.filter { present[$0.key]?.pid == $0.value.run.pid }
        let changed = present.filter { runs[$0.key]?.run != $0.value }
        for (uuid, run) in changed {
            var state = runs[uuid] ?? RunState(run: run)
            state.run = run
            state.failingSince = [:]
            state.clients = state.clients.filter { run.disks.contains($0.key.identity) }
            runs[uuid] = state
        }
        return changed.keys.flatMap { vms[$0]?.disks ?? [] }
    }

    /// When a disk is probed again.
    package func pause(after disk: RBDDisk) -> TimeSpan {
        let check = checks[disk] ?? Check()
        guard !check.isStale else { return .milliseconds(250) }
        let pauses = vms.filter { $1.disks.contains(disk) }.map { uuid, vm -> Double in
            // Probe often during an outage, so that its end is seen before any host acts on it.
            let isUrgent = check.error?.isLoss == true || runs[uuid]?.run.hasDiskError == true
            let isFlawed = check.error != nil || check.missingRight != nil
            return vm.isDesiredOn ? (isUrgent ? 2 : 10) : (isFlawed ? 30 : 300)
        }
        return .seconds(pauses.min() ?? 300)
    }

    /// The request about some disks of one account.
    package func look(at disks: [RBDDisk], now: MonotonicInstant) -> Look {
        Look(
            account: disks[0].account,
            disks: disks,
            // Check the rights seldom, because each check is a line in Ceph's audit log.
            checksCapabilities: disks.map { checks[$0] ?? Check() }.contains {
                $0.missingRight != nil || now - $0.provedAt > .seconds(60)
            },
            living: runs.values.flatMap { state in disks.compactMap { state.clients[$0] } },
            runs: runs.mapValues(\.run)
        )
    }

    /// `failedTargets` are, by UUID, the disks on which an emulator has an I/O error other than "no space".
    package mutating func apply(
        _ answer: RBDInspection.Answer,
        of look: Look,
        failedTargets: [String: [String]] = [:],
        now: MonotonicInstant
    ) {
        ip = answer.address.map(CephClients.ip) ?? ip
        for (disk, finding) in zip(look.disks, answer.findings) {
            var check = checks[disk] ?? Check()
            check.isLost = check.error?.isLoss == true && finding.error?.isLoss == true
            check.error = finding.error
            check.isStale = false
            if look.checksCapabilities, finding.error == nil {
                check.missingRight = finding.lack
                check.provedAt = now
            }
            for (uuid, var state) in runs
            where disk.image.isWritten && state.run.disks.contains(disk.identity)
                && vms[uuid]?.disks.contains(disk) == true
            {
                guard look.runs[uuid] == state.run else {
                    check.isStale = true
                    continue
                }
                // Take a client for the emulator only if it is the sole candidate: Ceph does not name its
                // process.
                let local = answer.local.intersection(finding.watchers).subtracting(predecessors[uuid] ?? [])
                if state.clients[disk] == nil, local.count == 1 { state.clients[disk] = local.first }
                if check.error != nil || check.missingRight != nil {
                    state.failingSince[disk] = nil
                } else if failedTargets[uuid]?.contains(disk.target) == true {
                    let since = state.failingSince[disk] ?? now
                    state.failingSince[disk] = since
                    if now - since >= RBDState.failingLimit {
                        state.writeBan =
                            "its Ceph client keeps failing on \(disk.image), which other clients can use"
                    }
                }
                if state.clients[disk].map(answer.blocklisted.contains) == true {
                    state.writeBan = "Ceph has blocklisted its client of \(disk.image)"
                }
                runs[uuid] = state
            }
            checks[disk] = check
        }
    }

    package var hasLookedAtAll: Bool { vms.values.allSatisfy { $0.disks.allSatisfy { checks[$0] != nil } } }

    /// By UUID: why this host cannot start the VM.
    package var obstacles: [String: HostObstacle] {
        vms.compactMapValues { vm in
            vm.disks.compactMap { disk in
                (checks[disk]?.error ?? checks[disk]?.missingRight).map(disk.obstacle)
            }
            .first
        }
    }

    /// Adds what is known about its RBD disks to a guest of this host.
    package func describe(_ guest: inout Guest) {
        guard let uuid = guest.uuid, let state = runs[uuid] else { return }
        let clients = state.clients.map { CephClients(account: $0.account, addresses: [$1]) }
        guest.cephClients = clients.isEmpty ? nil : CephClients.merged(clients)
        guest.writeBan = state.writeBan
        let lost = vms[uuid]?.disks.first {
            checks[$0]?.isLost == true && state.run.disks.contains($0.identity)
        }
        guest.lostDisk = lost?.image.description
    }
}

extension CephError {
    /// Whether an emulator that has the image open already is hit too; a wrong key stops only new clients.
    fileprivate var isLoss: Bool { kind == .unreachable || kind == .blocklisted }
}

extension RBDDisk {
    func obstacle(_ error: CephError) -> HostObstacle {
        .rbdFailed(image: "\(image)", error: "\(error)".singleLine())
    }
}
