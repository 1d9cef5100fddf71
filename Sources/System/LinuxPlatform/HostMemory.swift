/// The kernel's account of this host's memory.
package enum HostMemory {
    /// What a new process could get without swapping, in MiB; nil if the kernel does not say.
    package static var availableMiB: Int? {
        let lines = String(decoding: (try? SmallFile.read("/proc/meminfo")) ?? [], as: UTF8.self)
        let line = lines.split(separator: "\n").first { $0.hasPrefix("MemAvailable:") }
        return line.flatMap { Int($0.filter(\.isNumber)) }.map { $0 / 1024 }
    }
}
