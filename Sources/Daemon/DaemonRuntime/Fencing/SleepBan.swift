import LinuxPlatform
import NodeRuntime
import PoolModel

/// Makes systemd refuse to suspend or hibernate this host while its watchdog is armed.
///
/// A host that sleeps renews no lease, and its watchdog stops counting. The others start its VMs, and it
/// wakes up with the same VMs running. The ban is a settings file for systemd-logind and systemd-sleep, in a
/// directory that a boot empties. It outlives a crash of the daemon, as the armed watchdog does. Main thread
/// only.
struct SleepBan {
    private let directory: String
    private var stands: Bool

    /// The file name, which sorts late because the last file with a setting wins.
    static let name = "99-holdfast.conf"

    /// The settings, as in systemd-sleep.conf(5).
    static let text = """
        # Written by holdfastd while the watchdog of this host is armed.
        [Sleep]
        AllowSuspend=no
        AllowHibernation=no
        AllowHybridSleep=no
        AllowSuspendThenHibernate=no

        """

    /// Returns nil unless systemd started the daemon; the lab, for example, does not use systemd.
    init?(_ environment: [String: String]) {
        guard environment["NOTIFY_SOCKET"] != nil, environment["INVOCATION_ID"] != nil else { return nil }
        self.init(directory: "/run/systemd/sleep.conf.d")
    }

    /// A ban in `directory`; a ban left by an earlier run stays in force.
    init(directory: String) {
        self.directory = directory
        stands = SmallFile.exists(directory + "/" + SleepBan.name)
    }

    /// Sets or lifts the ban to match the fencing state.
    ///
    /// After an error, this host may sleep while it is armed. `phase` is nil until the engine publishes a
    /// status. A member that just restarted may not hold its watchdog yet.
    mutating func sync(_ fence: FencePhase, phase: HostPhase?) throws(SystemError) {
        if !fence.isDisarmed {
            guard !stands else { return }
            stands = true
            try? Directory.make(directory)
            try WholeFile.write(
                [Array(SleepBan.text.utf8)],
                as: SleepBan.name,
                in: directory,
                permissions: 0o644
            )
        } else if stands, let phase, phase != .member {
            stands = false
            try? SmallFile.remove(directory + "/" + SleepBan.name)
        }
    }
}
