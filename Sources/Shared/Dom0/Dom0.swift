import Glibc
import LinuxPlatform
package import PoolModel

/// XAPI's files and programs in Xen's control domain.
package enum Dom0 {
    package static let configuration = "/etc/xensource/xhad.conf"
    /// The name of Holdfast's optional settings, in the directory of `xhad.conf`.
    package static let extrasName = "holdfast.toml"
    /// The pool secret; XAPI does not change it while HA is on.
    package static let poolSecret = "/etc/xensource/ptoken"
    /// Where syslog keeps what daemons log; XCP-ng stores no journal.
    package static let daemonLog = "/var/log/daemon.log"
    package static let xapiSocket = "/var/lib/xcp/xapi"
    package static let healthCheck = "/opt/xensource/libexec/xapi-health-check"
    package static let systemctl = "/usr/bin/systemctl"
    /// Holds one state directory for each generation, and the `Outbox`.
    package static let stateDirectory = "/var/lib/holdfast/xapi"

    /// The path of the optional settings that belong to this `xhad.conf`.
    package static func extras(beside configuration: String) -> String {
        (configuration.lastIndex(of: "/").map { configuration[...$0] } ?? "") + extrasName
    }

    /// Runs a program, and returns why it failed; nil if it succeeded.
    package static func failure(
        running program: String,
        _ arguments: [String] = [],
        within limit: TimeSpan,
        output: Int32? = nil,
        isWanted: () -> Bool = { true }
    ) -> String? {
        do throws(SystemError) {
            let child = try ChildProcess.start(program, arguments, output: output)
            let begun = BootClock().now()
            var ending: ChildProcess.Ending?
            repeat {
                ending = child.ending(deadline: min(begun + limit, BootClock().now() + .seconds(1)))
            } while ending == nil && BootClock().now() < begun + limit && isWanted()
            switch ending {
            case .exited(let status): return status == 0 ? nil : "\(program) exited with \(status)"
            case .signalled(let signal): return "\(program) was ended by signal \(signal)"
            case nil:
                kill(-child.pid, SIGKILL)
                _ = child.ending(deadline: BootClock().now() + .seconds(1))
                return "\(program) did not finish within \(Int((BootClock().now() - begun).inSeconds)) s"
            }
        } catch { return "\(error)" }
    }

    /// The numbers of Xen's domains other than dom0, and why the list cannot be trusted.
    package static func guestDomains() -> (domains: Set<String>, error: String?) {
        let (lines, error) = lines(of: "/usr/bin/xenstore-list", "/local/domain")
        let lacksDom0 = lines.contains("0") ? nil : "xenstore-list does not list dom0"
        return (Set(lines.map(String.init)).subtracting(["0"]), error ?? lacksDom0)
    }

    /// Why VMs may run on this host; nil if Xen lists dom0 and no other domain.
    package static func signOfGuests() -> String? {
        let (domains, error) = guestDomains()
        return error
            ?? (domains.isEmpty ? nil : "Xen lists the domains [\(domains.sorted().joined(separator: ", "))]")
    }

    /// Opens a UDP port for these addresses in firewalld, if that runs, and returns why that failed.
    ///
    /// XAPI opens only xhad's port.
    package static func openFirewall(port: UInt16, for hosts: [String]) -> String? {
        let (program, limit) = ("/usr/bin/firewall-cmd", TimeSpan.seconds(30))
        guard !hosts.isEmpty, failure(running: program, ["--state"], within: limit) == nil else { return nil }
        let rules = hosts.map {
            "--add-rich-rule=rule family=ipv\($0.contains(":") ? 6 : 4) source address=\($0.prefix { $0 != "%" })"
                + " port port=\(port) protocol=udp accept"
        }
        // Add permanent rules too, because a reload of firewalld keeps only those.
        return failure(running: program, rules, within: limit)
            ?? failure(running: program, ["--permanent"] + rules, within: limit)
    }

    /// Whether XAPI has started this process.
    ///
    /// XAPI before 25.14 runs its scripts through forkexecd.
    package static var isCalledByXAPI: Bool {
        let ancestors = sequence(first: OwnProcess.number) { ProcessIdentity.state(of: $0)?.parent }
        return ancestors.contains {
            ["xapi", "forkexecd"].contains(SmallFile.firstLine(of: "/proc/\($0)/comm"))
        }
    }

    package static var isShuttingDown: Bool {
        lines(of: systemctl, "is-system-running").lines == ["stopping"]
    }

    private static func lines(of program: String, _ argument: String) -> (
        lines: [Substring], error: String?
    ) {
        let path = "\(StackSession.directory)/output.\(OwnProcess.number)"
        defer { try? SmallFile.remove(path) }
        do throws(SystemError) {
            let file = try Descriptor.open(path, [.write, .create, .truncate])
            let failure = Dom0.failure(
                running: program,
                [argument],
                within: .seconds(10),
                output: file.number
            )
            return (
                String(decoding: try SmallFile.read(path), as: UTF8.self).split(whereSeparator: \.isNewline),
                failure
            )
        } catch { return ([], "\(error)") }
    }

    /// Moves this process to the root of each cgroup hierarchy that matters; a failure is ignored.
    ///
    /// With RT_GROUP_SCHED, only the root of `cpu` grants real-time priority. At the root of `systemd`
    /// or of cgroup v2, a restart of the toolstack does not kill the process.
    package static func enterRootCgroups() {
        for hierarchy in ["cpu", "systemd", "unified", "."] {
            let path = "/sys/fs/cgroup/\(hierarchy)/cgroup.procs"
            if SmallFile.exists(path) { try? SmallFile.set(path, to: "\(OwnProcess.number)\n") }
        }
    }

    /// The device of `xen_wdt`, if it is loaded; a hardware watchdog may have taken /dev/watchdog.
    package static func xenWatchdog(sysfs: String = "/sys/class/watchdog") -> String? {
        let name = (try? Directory.names(in: sysfs))?.first {
            SmallFile.firstLine(of: "\(sysfs)/\($0)/identity").flatMap(WatchdogDriver.of)?.module == "xen_wdt"
        }
        return name.map { "/dev/" + $0 }
    }
}

/// The names under which `holdfast-cluster-stack` is called.
package enum StackScript: String, CaseIterable, Sendable {
    case setPoolState = "ha_set_pool_state"
    case startDaemon = "ha_start_daemon"
    case stopDaemon = "ha_stop_daemon"
    case queryLiveset = "ha_query_liveset"
    case proposeMaster = "ha_propose_master"
    case disarmFencing = "ha_disarm_fencing"
    case setExcluded = "ha_set_excluded"
    case clearExcluded = "ha_clear_excluded"
    case setHostWeight = "ha_set_host_weight"
    case dumpStatefile = "dumpstatefile"
}

/// The work that the scripts leave to `holdfast-xapi-tool`, because it needs the configuration.
package enum StackTask: String, CaseIterable, Sendable { case format, prepare, exclude, clear, checkDisabled }
