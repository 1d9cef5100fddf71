import LinuxPlatform
import ManagerAPI
import PoolModel

/// The minimal domain that shows whether this host can start domains at all, and its results.
///
/// It has the name and the UUID of a test VM, stays paused, and has no disk and no network.
struct TestDomain: Sendable {
    /// As `DriverChecks.testDomain`.
    private(set) var last: DriverChecks.Dated?
    var dueAt = MonotonicInstant.distantPast
    /// The start that is under way, which may take as long as that of a VM.
    private var progress: StartProgress?
    /// What that start counts as, once it has stood still for too long.
    private var hang: CheckResult?
    /// The starts in a row that have not passed.
    private var misses = 0

    /// A test waits for real starts to end, until its last result is this old.
    static let longestInterval = CheckTimes.validity - .seconds(15)

    /// The partition that keeps the domain out of `machine.slice`; nil unless systemd makes its cgroup.
    ///
    /// The daemon counts every process in that slice as a guest, which would keep the host from leaving.
    static var partition: String? {
        ["/run/systemd/system", "/usr/lib/systemd/system/systemd-machined.service"].allSatisfy(
            SmallFile.exists
        )
            ? "/system" : nil
    }

    mutating func begin(now: MonotonicInstant) { (progress, hang) = (StartProgress(now: now), nil) }

    /// Whether the start under way has stood still, so that its emulator must be killed.
    mutating func isStuck(now: MonotonicInstant, process: () -> ProcessIdentity?) -> Bool {
        progress?.look(now: now, process: process)
        if let progress, now - progress.at > progress.limit {
            let error = "libvirt did not create the test domain, and nothing happened for \(progress.limit)"
            hang = .failed(.cannotStartDomains(error: error))
        }
        return hang != nil
    }

    /// Ends the start under way; `result` is nil if libvirtd has gone away, which is reported by itself.
    ///
    /// A start that has not passed counts only if the next one, a second later, does not pass either.
    mutating func record(_ result: CheckResult?, begun: MonotonicInstant, now: MonotonicInstant) {
        defer { (progress, hang) = (nil, nil) }
        // After the kill, libvirt's message would blame QEMU.
        guard let result = result.map({ hang ?? $0 }) else { return }
        misses = result == .passed ? 0 : misses + 1
        // Date a failure from its end, or that of a stuck start would be overdue at once.
        if misses != 1 { last = DriverChecks.Dated(result, at: misses == 0 ? begun : now) }
        let interval = misses == 0 ? CheckTimes.testDomainInterval : .seconds(20)
        dueAt = misses == 1 ? now + .seconds(1) : begun + interval
    }

    /// The domain's XML; `consoles` are types such as `vnc`, whose certificates QEMU then loads.
    ///
    /// `partition` is the cgroup in which libvirt puts it; nil for libvirt's choice.
    static func tree(uuid: String, type: String, consoles: Set<String>, partition: String?) -> XMLTree {
        func element(_ name: String, _ attributes: [String: String] = [:], _ children: [XMLTree]) -> XMLTree {
            var tree = XMLTree(name, attributes)
            tree.children = children
            return tree
        }
        var devices = [
            XMLTree("controller", ["type": "usb", "model": "none"]), XMLTree("memballoon", ["model": "none"]),
            element("video", [:], [XMLTree("model", ["type": "none"])]),
        ]
        devices += consoles.sorted().map {
            element("graphics", ["type": $0], [XMLTree("listen", ["type": "none"])])
        }
        var children = [
            XMLTree("name", text: TestVM.name), XMLTree("uuid", text: uuid),
            XMLTree("memory", ["unit": "MiB"], text: "64"),
            element("os", [:], [XMLTree("type", text: "hvm")]),
            element("devices", [:], devices),
        ]
        if let partition {
            children.append(element("resource", [:], [XMLTree("partition", text: partition)]))
        }
        return element("domain", ["type": type], children)
    }
}
