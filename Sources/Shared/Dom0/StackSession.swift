package import ClusterStack
package import LinuxPlatform
import PoolModel

/// The files that connect scripts and daemon from `ha_start_daemon` until this host is disarmed.
///
/// The files are in /run, so a session never outlives its boot.
package enum StackSession {
    package static let directory = "/run/holdfast/xapi"
    package static let socket = directory + "/socket"
    /// The daemon runs from this copy, so a rewritten `xhad.conf` cannot affect it.
    package static let configuration = directory + "/xhad.conf"
    /// The weights of `ha_set_host_weight`, by class.
    package static let weights = OwnFile(directory: directory, name: "weights", kind: "holdfast-weights 1")

    /// The file exists while the session lasts.
    private static let start = OwnFile(directory: directory, name: "session", kind: "holdfast-session 1")
    private static let memory = OwnFile(directory: directory, name: "memory", kind: "holdfast-xapi-memory 1")

    private static let domains = OwnFile(directory: directory, name: "domains", kind: "holdfast-domains 1")

    /// The record of domains, which outlives a restart of the daemon; without it, no domain counts as
    /// recorded.
    package static var domainRecord: LockDomainRecord {
        get {
            let pairs = (try? domains.read()) ?? [:]
            func set(_ key: String) -> Set<String> {
                Set((pairs[key] ?? "").split(separator: ",").map(String.init))
            }
            return LockDomainRecord(seen: set("seen"), recorded: set("recorded"))
        }
        set {
            guard newValue != domainRecord else { return }
            let lists = [("seen", newValue.seen), ("recorded", newValue.recorded)]
            try? domains.write(lists.map { ($0, $1.joined(separator: ",")) })
        }
    }

    /// Whether the daemon should run.
    package static var isOpen: Bool { SmallFile.exists(start.path) }

    /// Whether a daemon's process exists, or that is unknown.
    package static var hasDaemon: Bool {
        (try? ProcessIdentity.all(named: "holdfastd"))?.contains { $0.shows(configuration, in: "cmdline") }
            ?? true
    }

    /// Whether this host may be armed, or may have the statefile open.
    package static var isRunning: Bool { isOpen || hasDaemon }

    /// Whether VMs may have run when the session began.
    package static var beganWithGuests: Bool { (try? start.read())?["guests"] != "false" }

    package static func open(withGuests: Bool) throws(OwnFileError) {
        try store(StackMemory())
        try start.write([("guests", "\(withGuests)")])
    }

    /// Ends the session; `outcome` is for a `ha_start_daemon` that is waiting.
    package static func close(_ outcome: StackReply) {
        try? SmallFile.remove(directory + "/outcome")
        try? WholeFile.write([outcome.bytes], as: "outcome", in: directory)
        try? SmallFile.remove(start.path)
    }

    /// Why the last session ended.
    package static var outcome: StackReply? {
        (try? SmallFile.read(directory + "/outcome")).flatMap(StackReply.init)
    }

    /// Nil if the memory is lost or damaged.
    package static func recall() -> StackMemory? {
        guard let pairs = try? memory.read(), let epoch = UInt64(pairs["epoch"] ?? ""),
            let declines = Int64(pairs["declines-until"] ?? "")
        else { return nil }
        var memory = StackMemory()
        (memory.epoch, memory.declinesUntil) = (Epoch(epoch), MonotonicInstant(nanoseconds: declines))
        (memory.isDisarmed, memory.isHandingOver) = (
            pairs["disarmed"] == "true", pairs["handing-over"] == "true"
        )
        (memory.wasRefused, memory.isRecovering) = (pairs["refused"] == "true", pairs["recovering"] == "true")
        if let until = Int64(pairs["monitor-waits-until"] ?? "") {
            memory.monitorWaitsUntil = MonotonicInstant(nanoseconds: until)
        }
        return memory
    }

    /// Stores the memory.
    ///
    /// After an error there is no file, so that the next run cannot recall an outdated memory.
    package static func store(_ value: StackMemory) throws(OwnFileError) {
        do throws(OwnFileError) {
            try memory.write([
                ("epoch", "\(value.epoch)"), ("declines-until", "\(value.declinesUntil.nanoseconds)"),
                ("disarmed", "\(value.isDisarmed)"), ("handing-over", "\(value.isHandingOver)"),
                ("refused", "\(value.wasRefused)"), ("recovering", "\(value.isRecovering)"),
                ("monitor-waits-until", "\(value.monitorWaitsUntil.nanoseconds)"),
            ])
        } catch {
            try? SmallFile.remove(memory.path)
            throw error
        }
    }

    /// Takes a lock, which lasts as long as the descriptor; fails if another process holds it.
    package static func lock(_ name: String) throws(SystemError) -> Descriptor {
        try Directory.make(directory)
        let path = "\(directory)/\(name).lock"
        let file = try Descriptor.open(path, [.write, .create])
        try file.lock(path: path)
        return file
    }
}

/// Records across boots that HA was on, until the pool is disabled.
///
/// Without the statefile, XAPI disables the pool by disarming each host. An emergency disable and a shutdown
/// begin in the same way, but only those two go on with `ha_set_excluded`.
package enum ProtectionMark {
    private static let file = OwnFile(
        directory: Dom0.stateDirectory,
        name: "protected",
        kind: "holdfast-protected 1"
    )

    package static var isSet: Bool {
        SmallFile.exists(file.path) && (try? file.read())?["disabled"] != "true"
    }
    package static func set() throws(OwnFileError) { try file.write([]) }
    /// Updates the mark; a failure is ignored, because an alarm must not keep XAPI from disarming this host.
    package static func record(isPoolDisabled: Bool) {
        if SmallFile.exists(file.path) { try? file.write([("disabled", "\(isPoolDisabled)")]) }
    }
    package static func clear() throws(SystemError) { try SmallFile.remove(file.path) }
}
