import Testing

@testable import LinuxPlatform

@Suite("Watchdogs whose modules are configured not to reset the host")
struct ModuleParametersTests {
    private func limit(of driver: WatchdogDriver, _ files: [String: String]) throws -> WatchdogLimit? {
        let root = try RootDirectory(files)
        return driver.limit(ModuleParameters(root: root.path))
    }

    private func ipmi() throws -> WatchdogDriver { try #require(WatchdogDriver.of("IPMI")) }

    @Test("a host that shows no module parameters is not suspected")
    func silence() throws {
        #expect(try limit(of: .softdog, [:]) == nil)
        #expect(try limit(of: ipmi(), [:]) == nil)
    }

    @Test("ipmi_watchdog with action=none does nothing; its other actions end the host")
    func managementController() throws {
        let file = "sys/module/ipmi_watchdog/parameters/action"
        let found = try #require(try limit(of: ipmi(), [file: "none\n"]))
        #expect(found.description.contains("ipmi_watchdog has action=none (/\(file))"))
        for action in ["reset", "power_cycle", "power_off"] {
            #expect(try limit(of: ipmi(), [file: action + "\n"]) == nil)
        }
    }

    private static let boot = "6,101,2000,-;Linux version 6.1.0\n"
    private static func line(_ noboot: Int, _ command: String = "<not set>") -> String {
        """
        6,900,14249260,-;softdog: initialized. soft_noboot=\(noboot) soft_margin=60 sec soft_panic=0 (nowayout=0)
         SUBSYSTEM=none
        6,901,14249270,-;softdog:              soft_reboot_cmd=\(command) soft_active_on_boot=0

        """
    }

    @Test("softdog has no parameters in sysfs, so they are read from its log line")
    func softwareWatchdog() throws {
        let found = try #require(try limit(of: .softdog, ["dev/kmsg": Self.boot + Self.line(1)]))
        #expect(found.found.name == "soft_noboot")
        #expect(found.found.source == "the kernel's log")
        #expect(try limit(of: .softdog, ["dev/kmsg": Self.boot + Self.line(0)]) == nil)
        let late = try #require(try limit(of: .softdog, ["dev/kmsg": Self.line(0, "reboot")]))
        #expect(late.found.name == "soft_reboot_cmd")
    }

    @Test("a reloaded module is judged by its current parameters, not by the configuration")
    func loadedAnew() throws {
        let options = ["etc/modprobe.d/x.conf": "options softdog soft_noboot=1\n"]
        let log = ["dev/kmsg": Self.line(1) + Self.line(0)]
        #expect(try limit(of: .softdog, log.merging(options) { $1 }) == nil)
        #expect(try limit(of: .softdog, ["dev/kmsg": Self.line(0) + Self.line(1)]) != nil)
    }

    @Test("where the log is lost, the configuration is believed")
    func configured() throws {
        let text = "# a test\noptions softdog soft_margin=10 soft_noboot=1\n"
        let found = try #require(try limit(of: .softdog, ["etc/modprobe.d/dog.conf": text]))
        #expect(found.found.source == "/etc/modprobe.d/dog.conf")
        let booted = try #require(
            try limit(of: .softdog, ["proc/cmdline": "quiet softdog.soft_noboot=1 ro\n"])
        )
        #expect(booted.found.source == "/proc/cmdline")
        #expect(try limit(of: .softdog, ["etc/modprobe.d/dog.conf": "options other soft_noboot=1\n"]) == nil)
    }

    @Test("the refusal names the parameter and says what to do")
    func refusal() throws {
        let found = try #require(try limit(of: .softdog, ["dev/kmsg": Self.line(1)]))
        let message = WatchdogError.resetsNothing(path: "/dev/watchdog0", limit: found).description
        #expect(message.contains("soft_noboot=1"))
        #expect(message.contains("does not join"))
        #expect(message.contains("holdfast watchdog test"))
    }
}
