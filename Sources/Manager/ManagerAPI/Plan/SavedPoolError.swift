/// What is wrong with a saved pool.
package enum SavedPoolError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The number of hosts is out of range.
    case tooManyHosts(Int)
    /// Two hosts have the same name.
    case hostTwice(String)
    /// Two VMs have the same name.
    case vmTwice(String)
    /// A memory size is out of range.
    case memory(owner: String, field: String, value: Int)
    /// The total memory of the VMs is too large to add up.
    case memoryInTotal(vm: String)
    /// A VM on a host that is not there.
    case unknownHost(vm: String, host: String)
    /// A host that was named and is not there.
    case noSuchHost(String, known: [String])
    /// A rule is malformed.
    case rule(String)

    /// The message, with what is allowed.
    package var description: String {
        switch self {
        case .rule(let defect): "rules: \(defect)"
        case .tooManyHosts(let count): "hosts: \(count) of them; a pool has 1 to 64"
        case .hostTwice(let name): "hosts: '\(name)' appears twice; ids must be unique"
        case .vmTwice(let name): "vms: '\(name)' appears twice; ids must be unique"
        case .memory(let owner, let field, let value):
            "\(owner): \(field) = \(value); it is a number of bytes, 0 to 2^53"
        case .memoryInTotal(let vm):
            "vms: up to '\(vm)' they take more than 2^60 bytes in total; memory_bytes is a number of bytes"
        case .unknownHost(let vm, let host):
            "vms: '\(vm)' is resident_on '\(host)', which is not a listed host"
        case .noSuchHost(let host, let known):
            "there is no host '\(host)' in this pool: it has \(known.joined(separator: ", "))"
        }
    }
}

extension SavedPool {
    private static let mostBytes = 1 << 53
    /// The limit for all VMs together, so that no sum overflows.
    private static let mostBytesInTotal = 1 << 60

    /// Throws the first thing that is wrong.
    package func check() throws(SavedPoolError) {
        guard (1...64).contains(hosts.count) else { throw .tooManyHosts(hosts.count) }
        if let defect = rules?.lazy.compactMap(\.defect).first { throw .rule(defect) }
        var names = Set<String>()
        for host in hosts {
            guard names.insert(host.id).inserted else { throw .hostTwice(host.id) }
            try Self.check(host.memoryTotalBytes, "host '\(host.id)'", "memory_total_bytes")
            try Self.check(host.memoryOverheadBytes, "host '\(host.id)'", "memory_overhead_bytes")
        }
        var (vmIDs, bytes) = (Set<String>(), 0)
        for vm in vms {
            guard vmIDs.insert(vm.id).inserted else { throw .vmTwice(vm.id) }
            try Self.check(vm.memoryBytes, "vm '\(vm.id)'", "memory_bytes")
            try Self.check(vm.overheadBytes, "vm '\(vm.id)'", "overhead_bytes")
            bytes += vm.sizeBytes
            guard bytes <= Self.mostBytesInTotal else { throw .memoryInTotal(vm: vm.id) }
            if let host = vm.residentOn, !names.contains(host) {
                throw .unknownHost(vm: vm.id, host: host)
            }
        }
    }

    private static func check(_ value: Int, _ owner: String, _ field: String) throws(SavedPoolError) {
        guard (0...mostBytes).contains(value) else {
            throw .memory(owner: owner, field: field, value: value)
        }
    }
}
