/// The kernel's account of this host's memory.
package enum HostMemory {
    /// What a new process could get without swapping, in MiB; nil if the kernel does not say.
    package static var availableMiB: Int? {
        guard let kibibytes = number("MemAvailable:", in: "/proc/meminfo") else { return nil }
        // Add the ZFS cache: ZFS gives it up on demand, but the kernel counts it as used.
        let cache = ["size", "c_min"].map { number($0, in: "/proc/spl/kstat/zfs/arcstats") ?? 0 }
        return kibibytes >> 10 + max(0, cache[0] - cache[1]) >> 20
    }

    /// The last number in the line that begins with `key`.
    private static func number(_ key: String, in path: String) -> Int? {
        let lines = String(decoding: (try? SmallFile.read(path)) ?? [], as: UTF8.self).split(separator: "\n")
        return lines.first { $0.hasPrefix(key + " ") }?.split(separator: " ").compactMap { Int($0) }.last
    }
}
