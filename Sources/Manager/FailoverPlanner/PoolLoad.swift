package import PoolModel

/// A protected VM, as the tolerance search sees it.
package struct LoadedVM: Hashable, Sendable {
    /// Its name, unique in the pool.
    package var name: String
    /// Its memory including overhead, in the same unit as `PoolLoad.free`.
    package var size: Int
    /// Where it is accounted for; nil: it must be placed first.
    package var home: HostIndex?
    /// The hosts that have its storage, its networks and enough CPUs.
    package var allowed: HostSet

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
/// are in `LoadedVM.allowed`.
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

    /// A pool with these hosts; `free` has an entry for each row up to the last host's.
    package init(alive: HostSet, free: [Int], vms: [LoadedVM]) {
        precondition(alive.allSatisfy { $0.row < free.count }, "each host has its free memory")
        self.alive = alive
        self.free = free
        self.vms = vms
        kinds = VMKinds(vms, on: alive, rowCount: free.count)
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

    /// The VMs on `host`, largest first.
    func vms(on host: HostIndex) -> [Int] { largestFirst { $0 == host } }

    /// What the VMs on `host` take.
    func load(of host: HostIndex) -> Int { loads[host.row] }

    /// The free memory on `host`, or zero if the host is overcommitted.
    func room(on host: HostIndex) -> Int { max(0, free[host.row]) }

    /// Whether the VM could be put there now.
    func fits(_ vm: Int, on host: HostIndex) -> Bool {
        alive.contains(host) && vms[vm].allowed.contains(host)
            && free[host.row] >= vms[vm].size
    }

    /// The hosts on which a VM could run now, whatever memory they have.
    func reach(of vm: Int) -> HostSet { kinds.reaches[kinds.reachOf[vm]].intersection(alive) }

    /// Whether two VMs are the same except for their names.
    func isAlike(_ left: Int, _ right: Int) -> Bool { kinds.kinds[left] == kinds.kinds[right] }

    /// Whether the same VMs could run on both hosts, and as many.
    func areTwins(_ one: HostIndex, _ other: HostIndex) -> Bool {
        free[one.row] == free[other.row] && kinds.twins[one.row] == kinds.twins[other.row]
    }

    /// Whether the VMs on both hosts are the same except for their names.
    ///
    /// Equal sizes are not enough: where they could go next counts as well.
    func holdAlike(_ one: HostIndex, _ other: HostIndex) -> Bool {
        guard loads[one.row] == loads[other.row] else { return false }
        return vms(on: one).map { kinds.kinds[$0] } == vms(on: other).map { kinds.kinds[$0] }
    }

    /// Puts a VM without a host there.
    mutating func place(_ vm: Int, on host: HostIndex) {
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
        for place in homes.indices where homes[place] == host { homes[place] = nil }
        loads[host.row] = 0
    }

    /// The same pool after these hosts failed at once.
    func without(_ hosts: HostSet) -> PoolLoad {
        var left = self
        for host in hosts { left.fail(host) }
        return left
    }

    /// The same pool without these VMs.
    func without(_ names: Set<String>) -> PoolLoad {
        var left: [LoadedVM] = []
        for (vm, home) in zip(vms, homes) where !names.contains(vm.name) {
            var vm = vm
            vm.home = home
            left.append(vm)
        }
        return PoolLoad(alive: alive, free: free, vms: left)
    }

    /// The same pool with `memory` added to `host`.
    func adding(_ memory: Int, to host: HostIndex) -> PoolLoad {
        var larger = self
        larger.free[host.row] += memory
        return larger
    }

    private func largestFirst(_ isWanted: (HostIndex?) -> Bool) -> [Int] {
        kinds.largestFirst.filter { isWanted(homes[$0]) }
    }
}
