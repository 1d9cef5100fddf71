import LinuxPlatform

extension ManagerSettings {
    /// The memory for guests: as configured, else three quarters of what the host has.
    package var memoryMiB: Int {
        if let memoryBytes { return memoryBytes >> 20 }
        let lines = (try? SmallFile.read("/proc/meminfo")).map { String(decoding: $0, as: UTF8.self) } ?? ""
        for line in lines.split(separator: "\n") where line.hasPrefix("MemTotal:") {
            let kibibytes = line.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
            return kibibytes / 1024 / 4 * 3
        }
        return 0
    }
}
