package import PoolModel

/// A protected VM, as the tolerance search sees it.
package struct LoadedVM: Hashable, Sendable {
    /// The VM's name, unique in the pool.
    package var name: String
    /// The VM's memory including overhead, in the same unit as `PoolLoad.free`.
    package var size: Int
    /// Where the VM is accounted for; nil: it must be placed first.
    package var home: HostIndex?
    /// The hosts that have the VM's storage, its networks and enough CPUs.
    package var allowed: HostSet
    /// The VM's restart group, which decides who gets scarce memory.
    var order = 0
    /// By row, how much the VM dislikes each host; it may be empty.
    var penalties: [Int] = []

    /// The VM with these needs.
    package init(name: String, size: Int, home: HostIndex?, allowed: HostSet) {
        self.name = name
        self.size = size
        self.home = home
        self.allowed = allowed
    }
}

/// The hosts that can take VMs, what is free on them, and the VMs that must survive.
///
/// Unprotected VMs appear only as used memory, and are lost with their host. Constraints other than memory
/// are in `LoadedVM.allowed` and `bonds`.
package struct PoolLoad: Hashable, Sendable {
    /// The hosts that live and take VMs.
    package private(set) var alive: HostSet
    /// Memory that no VM takes, by row; below zero on a host that is overcommitted.
    package private(set) var free: [Int]
    /// The VMs that must survive.
    package let vms: [LoadedVM]
    /// The current host of each VM, indexed like `vms`.
    package private(set) var homes: [HostIndex?]
    /// What can be known of VMs and hosts before any is placed.
    let kinds: VMKinds
    private var loads: [Int]
    let bonds: Bonds
    /// The hosts that have failed since the load was made.
    private(set) var failed = HostSet()

    /// A pool with these hosts; `free` has an entry for each row up to the last host's.
    package init(alive: HostSet, free: [Int], vms: [LoadedVM], bonds: Bonds = Bonds()) {
        precondition(alive.allSatisfy { $0.row < free.count }, "each host has its free memory")
        self.alive = alive
        self.free = free
        self.vms = vms
        self.bonds = bonds
        kinds = VMKinds(vms, on: alive, rowCount: free.count, bonds: bonds)
        homes = vms.map { vm in
            vm.home.flatMap { alive.contains($0) ? $0 : nil }
        }
        loads = Array(repeating: 0, count: free.count)
        for (home, vm) in zip(homes, vms) {
            if let home { loads[home.row] += vm.size }
        }
    }

    /// The VMs that have no host, largest first.
    package var homeless: [Int] { largestFirst { $0 == nil } }

    /// Reorders `list` so that the VMs that cannot run on every host come first.
    func restrictedFirst(_ list: [Int]) -> [Int] {
        func isFree(_ vm: Int) -> Bool { !bonds.binds(vm) && reach(of: vm) == alive }
        return list.allSatisfy(isFree) ? list : list.filter { !isFree($0) } + list.filter(isFree)
    }

    /// The VMs on `host`, largest first.
    func vms(on host: HostIndex) -> [Int] { largestFirst { $0 == host } }

    /// What the VMs on `host` take.
    func load(of host: HostIndex) -> Int { loads[host.row] }

    /// The free memory on `host`, or zero if the host is overcommitted.
    func freeMemory(on host: HostIndex) -> Int { max(0, free[host.row]) }

    /// The hosts on which a VM could run now, whatever memory they have.
    func reach(of vm: Int) -> HostSet { kinds.reaches[kinds.reachOf[vm]].intersection(alive) }

    /// Whether two VMs are the same except for their names.
    func isAlike(_ left: Int, _ right: Int) -> Bool { kinds.kinds[left] == kinds.kinds[right] }

    /// Whether the same VMs could run on both hosts, and as many.
    func areTwins(_ one: HostIndex, _ other: HostIndex) -> Bool {
        free[one.row] == free[other.row] && kinds.twins[one.row] == kinds.twins[other.row]
            && !kinds.bound.contains { homes[$0] == one || homes[$0] == other }
    }

    /// Whether the VMs on both hosts are the same except for their names.
    ///
    /// Equal sizes are not enough: where they could go next counts as well.
    func holdAlike(_ one: HostIndex, _ other: HostIndex) -> Bool {
        guard loads[one.row] == loads[other.row] else { return false }
        return vms(on: one).map { kinds.kinds[$0] } == vms(on: other).map { kinds.kinds[$0] }
    }

    /// Puts a VM that has no host on `host`, with its group.
    mutating func place(_ vm: Int, on host: HostIndex) {
        guard bonds.binds(vm) else { return put(vm, on: host) }
        for member in group(of: vm) { put(member, on: host) }
    }

    private mutating func put(_ vm: Int, on host: HostIndex) {
        precondition(homes[vm] == nil, "a VM is placed once")
        homes[vm] = host
        free[host.row] -= vms[vm].size
        loads[host.row] += vms[vm].size
    }

    /// Undoes a placement.
    mutating func lift(_ vm: Int) {
        guard let host = homes[vm] else { return }
        homes[vm] = nil
        free[host.row] += vms[vm].size
        loads[host.row] -= vms[vm].size
    }

    /// The host is gone; its VMs have no host any more.
    package mutating func fail(_ host: HostIndex) {
        alive.remove(host)
        failed.insert(host)
        for place in homes.indices where homes[place] == host { homes[place] = nil }
        loads[host.row] = 0
    }

    /// A copy of the pool after `hosts` failed at once.
    func without(_ hosts: HostSet) -> PoolLoad {
        var left = self
        for host in hosts { left.fail(host) }
        return left
    }

    /// A copy of the pool without the named VMs.
    func without(_ names: Set<String>) -> PoolLoad {
        let kept = vms.indices.filter { !names.contains(vms[$0].name) }
        let left = kept.map { index in
            var vm = vms[index]
            vm.home = homes[index]
            return vm
        }
        return PoolLoad(alive: alive, free: free, vms: left, bonds: bonds.keeping(kept)).without(failed)
    }

    /// A copy of the pool with `memory` added to `host`.
    func adding(_ memory: Int, to host: HostIndex) -> PoolLoad {
        var larger = self
        larger.free[host.row] += memory
        return larger
    }

    private func largestFirst(_ isWanted: (HostIndex?) -> Bool) -> [Int] {
        kinds.largestFirst.filter { isWanted(homes[$0]) }
    }
}
