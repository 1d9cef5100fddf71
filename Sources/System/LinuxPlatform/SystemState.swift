import PoolModel

/// What systemd says about the whole system.
package enum SystemState {
    /// Whether the system shuts down or reboots; false without systemd.
    ///
    /// The query blocks for at most 3 s.
    package static var isStopping: Bool {
        let deadline = BootClock().now() + .seconds(3)
        let run = try? ProgramRun("/bin/systemctl", ["is-system-running"], deadline: deadline)
        return run?.output.hasPrefix("stopping") == true
    }
}
