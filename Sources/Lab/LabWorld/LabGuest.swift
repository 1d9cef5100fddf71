package import LabPlatform

/// A guest of the lab: writes twenty records a second to its disk until it is ended.
package struct LabGuest {
    /// The VM name.
    package let vm: String
    /// The directory of the host it runs on.
    package let hostDirectory: String

    package init(vm: String, hostDirectory: String) {
        self.vm = vm
        self.hostDirectory = hostDirectory
    }

    /// Milliseconds between two records.
    package static let interval = 50

    /// Writes until SIGTERM.
    ///
    /// A failed write is tried again with the same number, as a guest's disk driver does.
    package func run() throws(LabError) {
        let signals = try Signals()
        let host = line("name") ?? "unknown"
        let boot = line("boot_id") ?? "unknown"
        let path = hostDirectory + "/shared/guests/\(vm).disk"
        let disk = try GuestDisk(path: path)
        var counter = try lastCounter(disk, path: path) + 1
        let run = String(UInt64.random(in: 1...UInt64.max), radix: 16)
        var next = LabClock.now
        while true {
            let record = GuestRecord(
                vm: vm,
                host: host,
                boot: boot,
                run: run,
                pid: Processes.ownPid,
                counter: counter,
                issued: LabClock.now
            )
            if disk.write(record) == 0 { counter += 1 }
            next = max(next + Int64(LabGuest.interval) * LabClock.millisecond, LabClock.now)
            let wait = Int((next - LabClock.now) / LabClock.millisecond)
            let ready = LabPoller.readable([signals.number], milliseconds: wait)
            if !ready.isEmpty, signals.next() == .stop { return }
        }
    }

    private func line(_ file: String) -> String? {
        FileTree.text(hostDirectory + "/" + file)?.split(separator: "\n").first.map(String.init)
    }

    private func lastCounter(_ disk: GuestDisk, path: String) throws(LabError) -> UInt64 {
        do {
            return GuestRecord.all(on: try disk.read()).map(\.counter).max() ?? 0
        } catch {
            throw LabError("guest \(vm) cannot read its disk \(path): \(error)")
        }
    }
}
