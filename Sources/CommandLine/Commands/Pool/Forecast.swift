import FailoverPlanner
import Health
import ManagerAPI

/// What a command is about to do to the protection, as the planner sees it.
extension Connection {
    /// Says how the protection falls if `change` is made; nil if it does not, or if the manager does not say.
    func forecast(_ change: (inout SavedPool) -> Void) -> String? {
        guard let report = try? ask(.manager, PoolPlanCommand(isFresh: true)) else { return nil }
        var changed = report.pool
        change(&changed)
        guard changed != report.pool else { return nil }
        return PoolQuestion.fall(from: report.pool, to: changed, promised: report.failuresToTolerate)
    }

    /// The forecast for a host that is emptied and leaves.
    func forecast(without host: String) -> String? {
        forecast { pool in
            for index in pool.hosts.indices where pool.hosts[index].id == host {
                pool.hosts[index].enabled = false
            }
        }
    }
}

extension SavedPool {
    /// Starts a VM that is off: on `host`, or else on the emptiest host that may run it.
    mutating func start(_ name: String, on host: String?) {
        guard let index = vms.firstIndex(where: { $0.id == name && !$0.isResident }) else { return }
        let fitness = HostFilter(self)
        let free = hosts.enumerated().filter { row, host in
            host.enabled && host.live && fitness.obstacle(vms[index], on: row) == nil
        }.map { _, host in
            let used = vms.reduce(0) { $0 + ($1.isResident && $1.residentOn == host.id ? $1.sizeBytes : 0) }
            return (name: host.id, bytes: host.memoryTotalBytes - host.memoryOverheadBytes - used)
        }
        guard let place = host ?? free.max(by: { $0.bytes < $1.bytes })?.name else { return }
        (vms[index].residentOn, vms[index].powerState, vms[index].haAlwaysRun) = (place, .running, true)
    }

    /// Protects a guest that runs outside the pool, and whose memory has counted as its host's own.
    mutating func protect(_ guest: VMReport) {
        guard let row = hosts.firstIndex(where: { $0.id == guest.host }) else { return }
        let bytes = min(guest.memoryMiB << 20, hosts[row].memoryOverheadBytes)
        hosts[row].memoryOverheadBytes -= bytes
        vms.append(
            VM(
                id: guest.name,
                memoryBytes: bytes,
                overheadBytes: 0,
                residentOn: guest.host,
                haRestartPriority: .restart,
                haAlwaysRun: true,
                agile: true,
                order: 0,
                startDelay: 0,
                powerState: .running,
                storages: [],
                networks: []
            )
        )
    }
}

extension PoolQuestion {
    /// `promised` is the pool's `ha-host-failures-to-tolerate`.
    static func fall(from present: SavedPool, to changed: SavedPool, promised: Int?) -> String? {
        func most(_ pool: SavedPool) -> (failures: Int, answer: PoolAnswer)? {
            guard let answer = try? PoolQuestion(pool).answer(failures: 0) else { return nil }
            return (min(answer.maxFailures, max(0, pool.hosts.count { $0.enabled && $0.live } - 1)), answer)
        }
        guard changed.vms.contains(where: \.isProtected), let before = most(present),
            let after = most(changed)
        else { return nil }
        let homeless = after.answer.notRestartable.filter { !before.answer.notRestartable.contains($0) }
        guard homeless.isEmpty else { return "no host is left for \(PlainWords.list(homeless))" }
        guard after.failures < before.failures else { return nil }
        let broken = promised.flatMap {
            $0 > after.failures ? ", and ha-host-failures-to-tolerate is \($0)" : nil
        }
        return
            "the pool tolerates \(PoolAnswer.Explanation.words(after.failures)) instead of \(before.failures)"
            + (broken ?? "")
    }
}
