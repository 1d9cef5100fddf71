import ManagerAPI
import PoolModel

/// A saved pool as planner input: the movable protected VMs, and the memory that other VMs leave.
///
/// Bound and unprotected VMs that wait for a start also need memory. They are counted where the master will
/// put them: on the emptiest suitable host, after the movable protected VMs.
struct PlannedPool {
    /// The question to the planner.
    private(set) var load: PoolLoad
    /// The VM of the file for each VM of the load.
    let movable: [SavedPool.VM]
    /// Protected VMs that are bound to one host; they do not spoil the plan of the others.
    let bound: [SavedPool.VM]
    /// The planned hosts of VMs that are not part of the load.
    private(set) var starts: [String: HostIndex] = [:]
    /// Which hosts a VM could run on.
    let filter: HostFilter
    let hosts: [SavedPool.Host]
    /// All VMs of the file.
    let vms: [SavedPool.VM]
    /// The hosts of the running VMs, by name.
    private(set) var places: [String: HostIndex] = [:]

    /// Converts a saved pool that has been validated.
    init(_ pool: SavedPool) {
        let filter = HostFilter(pool)
        var rows: [String: HostIndex] = [:]
        for (row, host) in pool.hosts.enumerated() { rows[host.id] = HostIndex(row) }
        func home(_ vm: SavedPool.VM) -> HostIndex? {
            vm.isResident ? vm.residentOn.flatMap { rows[$0] } : nil
        }
        var free = pool.hosts.map { $0.memoryTotalBytes - $0.memoryOverheadBytes }
        var (movable, bound, others) = ([SavedPool.VM](), [SavedPool.VM](), [SavedPool.VM]())
        var places: [String: HostIndex] = [:]
        for vm in pool.vms {
            let home = home(vm)
            if let home { free[home.row] -= vm.sizeBytes }
            if let home, pool.hosts[home.row].live { places[vm.id] = home }
            // A host that lives and takes no VMs is being emptied.
            let leaves = home.map { pool.hosts[$0.row].live && !pool.hosts[$0.row].enabled } ?? false
            let isBound = (vm.isProtected || leaves) && filter.migrationBlocker(of: vm) != nil
            if vm.isProtected, !isBound {
                movable.append(vm)
                continue
            }
            if vm.isProtected { bound.append(vm) }
            if vm.haAlwaysRun, home == nil || (leaves && !isBound) { others.append(vm) }
        }
        let vms = movable.map { vm in
            var loaded = LoadedVM(
                name: vm.id,
                size: vm.sizeBytes,
                home: home(vm),
                allowed: filter.allowed(vm)
            )
            let avoided = HostSet(rows: (vm.avoided ?? []).compactMap { rows[$0]?.row })
            loaded.order = vm.order
            loaded.penalties = filter.rules.penalties(of: vm.id, avoiding: avoided, rowCount: free.count)
            return loaded
        }
        // Ignore the VMs on a host that is being emptied, so that rules draw no other VMs there.
        let alive = Self.alive(pool.hosts)
        let staying = places.filter { alive.contains($0.value) }
        load = PoolLoad(
            alive: alive,
            free: free,
            vms: vms,
            bonds: filter.rules.bonds(among: vms) { staying[$0].map { [$0] } ?? [] }
        )
        (self.places, self.vms) = (places, pool.vms)
        (self.movable, self.bound, self.filter, hosts) = (movable, bound, filter, pool.hosts)
        if !others.isEmpty { start(others) }
    }

    private static func alive(_ hosts: [SavedPool.Host]) -> HostSet {
        var alive = HostSet()
        for (row, host) in hosts.enumerated() where host.enabled && host.live { alive.insert(HostIndex(row)) }
        return alive
    }

    private mutating func start(_ others: [SavedPool.VM]) {
        var (left, all) = (load.free, places.filter { load.alive.contains($0.value) })
        func place(_ vm: String) -> [HostIndex] { all[vm].map { [$0] } ?? [] }
        if !load.homeless.isEmpty {
            let first = assignment(failures: 0).hosts
            all.merge(first) { $1 }
            for vm in load.vms { first[vm.name].map { left[$0.row] -= vm.size } }
        }
        var taken = load.free
        let sequence = others.sorted { one, two in
            if one.isProtected != two.isProtected { return one.isProtected }
            return one.sizeBytes == two.sizeBytes ? one.id < two.id : one.sizeBytes > two.sizeBytes
        }
        for vm in sequence {
            let fitting = load.alive.filter { host in
                // A bound VM that is off belongs to the host that its entry names.
                let isElsewhere = !vm.agile && (vm.residentOn ?? name(host)) != name(host)
                return !isElsewhere && left[host.row] >= vm.sizeBytes
                    && filter.obstacle(vm, on: host.row) == nil
                    && filter.rules.conflict(of: vm.id, on: host, place) == nil
                    && filter.rules.separation(of: vm.id, on: host, place) == nil
            }
            guard let host = fitting.max(by: { left[$0.row] < left[$1.row] }) else { continue }
            all[vm.id] = host
            left[host.row] -= vm.sizeBytes
            taken[host.row] -= vm.sizeBytes
            starts[vm.id] = host
        }
        load = PoolLoad(
            alive: load.alive,
            free: taken,
            vms: load.vms,
            bonds: filter.rules.bonds(among: load.vms, place)
        )
    }

    /// The load after these running VMs have migrated, which leaves `free` on the hosts.
    func load(moving moved: [String: HostIndex], free: [Int]) -> PoolLoad {
        var vms = load.vms
        for index in vms.indices { vms[index].home = moved[vms[index].name] ?? vms[index].home }
        let bonds = filter.rules.bonds(among: vms) { vm in
            (moved[vm] ?? starts[vm] ?? places[vm]).flatMap { load.alive.contains($0) ? [$0] : nil } ?? []
        }
        return PoolLoad(alive: load.alive, free: free, vms: vms, bonds: bonds)
    }

    /// Where the VMs of the load that have no host are to go.
    func assignment(failures: Int) -> RestartAssignment {
        RestartAssignment(load, failures: failures)
    }

    /// Whether a bound VM neither runs nor has a host to be started on.
    func isDown(_ vm: SavedPool.VM) -> Bool {
        let isThere = vm.isResident && hosts.contains { $0.id == vm.residentOn && $0.live }
        return !isThere && starts[vm.id] == nil
    }

    func name(_ host: HostIndex) -> String { hosts[host.row].id }
}
