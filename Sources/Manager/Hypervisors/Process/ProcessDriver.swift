import FoundationEssentials
import Glibc
import LinuxPlatform
package import ManagerAPI
package import PoolModel

/// A hypervisor whose VMs are processes of this host.
///
/// A guest runs in its own session and, if `guest-cgroup` is set, in its own cgroup below that. It survives
/// the manager, which finds it again by its runtime file. A guest starts parked: a shell in the cgroup stops
/// itself (SIGSTOP) before it executes the guest's program. The driver resumes it only with the daemon's
/// permit and a valid lease. A shell that stays parked executes nothing, and the next run of the manager
/// kills it.
package final class ProcessDriver: HypervisorDriver {
    /// This host's name, for the guests.
    let host: String
    let settings: DriverSettings
    let files: RuntimeFiles
    let clock = BootClock()
    var running: [String: RunningProcess] = [:] { didSet { sorted = nil } }
    private var sorted: [RunningProcess]?
    private var endings: [GuestEnd] = []

    /// How long a parked shell may take to park.
    static let parkingLimit = TimeSpan.seconds(5)
    static let parkedName = "holdfast-parked-guest"
    /// The manager may be exempt from the OOM killer, but its guests must not inherit that.
    static let parkingScript =
        "{ echo 0 > /proc/self/oom_score_adj; } 2> /dev/null; cd / && kill -STOP $$ && exec \"$@\""

    /// Creates the driver; call `findGuests` next.
    package init(host: String, _ settings: DriverSettings) {
        self.host = host
        self.settings = settings
        files = RuntimeFiles(directory: settings.directory)
    }

    /// A description for log and status.
    package var summary: String {
        let group =
            settings.guestCgroup.map { "below \($0)" } ?? "without a cgroup: their end cannot be proved"
        return
            "process driver, \(settings.totalMiB) MiB for guests, runtime files in \(settings.directory),"
            + " guests \(group)"
    }

    package var totalMiB: Int { settings.totalMiB }

    package let capabilities = HostCapabilities()

    /// The program that it runs.
    package func needs(of definition: String) -> GuestNeeds {
        var needs = GuestNeeds()
        let parsed = GuestDefinition(text: definition)
        if let program = parsed?.program { needs.storages = [program] }
        needs.gateBypass = parsed?.passesGate == true ? "" : "a program whose disks are not known"
        return needs
    }

    package func accept(_ definition: String, named name: String)
        throws(HypervisorError) -> String
    {
        guard GuestDefinition(text: definition)?.program != nil else {
            throw .badDefinition(name: name, reason: "it is not like \(GuestDefinition.example)")
        }
        return definition
    }

    /// The kernel always answers.
    package var error: String? { nil }

    // MARK: Adopting

    /// Finds the guests of a former run; what is left of an earlier boot is killed.
    package func findGuests() throws(HypervisorError) -> [String] {
        try settings.prepare("create it, or fix [fencing] guest-cgroup")
        var sentences: [String] = []
        for name in try files.names() { sentences.append(try findGuests(name)) }
        return sentences
    }

    private func findGuests(_ name: String) throws(HypervisorError) -> String {
        let cgroup = existingCgroup(name)
        guard let record = files.read(name) else {
            guard let cgroup else {
                throw .unusable(
                    "the runtime file \(settings.directory)/\(name).guest is damaged, and without a guest-cgroup"
                        + " it is unknown whether '\(name)' runs; make sure that it does not, then remove the file"
                )
            }
            try? cgroup.kill()
            files.remove(name)
            return "the runtime file of '\(name)' is damaged: whatever ran in its cgroup is stopped"
        }
        let process = RunningProcess(record, cgroup: cgroup, child: nil)
        let isAlive = record.identity.isRunning
        guard record.boot == settings.boot else {
            // Process ids are reused after a boot, so kill only a process whose environment names this guest.
            let isOurs = isAlive && record.identity.shows("HOLDFAST_GUEST=\(name)", in: "environ")
            if isOurs { process.kill() } else if let cgroup { try? cgroup.kill() }
            files.remove(name)
            return "'\(name)' was started in an earlier boot: "
                + (isOurs ? "process \(record.identity.pid) is stopped" : "nothing of it runs")
        }
        running[name] = process
        guard isAlive else {
            return "'\(name)' (process \(record.identity.pid)) ended while no manager watched"
        }
        // Check that it is stopped, because a guest that was just resumed may still show the shell's name.
        if ProcessIdentity.state(of: record.identity.pid)?.letter == "T",
            record.identity.shows(ProcessDriver.parkedName, in: "cmdline")
        {
            process.kill()
            return "'\(name)' was parked by a former manager and never resumed: it is stopped"
        }
        return "'\(name)' still runs as process \(record.identity.pid), order \(record.orderID)"
    }

    // MARK: Listing

    /// Every guest of which something may still run.
    package func guests() -> [Guest] {
        let sorted = sorted ?? running.sorted { $0.key < $1.key }.map(\.value)
        self.sorted = sorted
        return sorted.map { process in
            var guest = Guest(
                name: process.record.name,
                state: process.state,
                memoryMiB: process.record.memoryMiB,
                orderID: process.record.orderID,
                incarnation: process.record.incarnation,
                detail: process.detail
            )
            if guest.state == .incoming { guest.address = ownAddress }
            return guest
        }
    }

    /// The guests that are gone since the last call.
    package func ended() -> [GuestEnd] {
        let now = clock.now()
        for (name, process) in running {
            guard let end = process.ended(now: now) else { continue }
            running[name] = nil
            files.remove(name)
            endings.append(end)
        }
        defer { endings = [] }
        return endings
    }

    /// Does nothing, because this driver has no unmanaged guests.
    package func adopt(_ order: GuestSpec) throws(HypervisorError) {}

    // MARK: Stopping

    /// SIGTERM to the guest's session, SIGKILL after `grace`.
    package func stop(_ name: String, grace: TimeSpan) throws(HypervisorError) {
        running[name]?.stop(deadline: clock.now() + grace)
    }

    /// SIGKILL to everything of the guest.
    package func kill(_ name: String) throws(HypervisorError) { running[name]?.kill() }

    // MARK: Cgroups

    private func cgroupPath(_ name: String) -> String? { settings.guestCgroup.map { "\($0)/\(name)" } }

    private func existingCgroup(_ name: String) -> GuestCgroup? {
        guard let path = cgroupPath(name), FileManager.default.fileExists(atPath: path + "/cgroup.procs")
        else { return nil }
        return GuestCgroup(path: path)
    }

    /// Creates the guest's empty cgroup, which is kept for reuse after the guest ends.
    func makeCgroup(_ name: String) throws(HypervisorError) -> GuestCgroup? {
        guard let path = cgroupPath(name) else { return nil }
        do {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        } catch {
            throw .failed(name: name, reason: "its cgroup \(path) could not be made")
        }
        let cgroup = GuestCgroup(path: path)
        let isPopulated: Bool
        do throws(SystemError) {
            isPopulated = try cgroup.isPopulated()
            if isPopulated { try cgroup.kill() }
        } catch {
            throw .failed(name: name, reason: "its cgroup \(path): \(error)")
        }
        guard !isPopulated else {
            throw .stillRuns(name: name, detail: "processes are left in \(path); they are being stopped")
        }
        return cgroup
    }
}
