import ArgumentParser
import ClusterStack
import Dom0
import LinuxPlatform
import PoolModel

/// What XAPI and Holdfast each believe about HA on this host.
struct XAPIStanding: Encodable {
    /// The cluster stack that XAPI's configuration files select.
    var nextStack = "xhad"
    /// The cluster stack of the pool while HA is on.
    var presentStack: String?
    /// Nil if XAPI does not answer.
    var isEnabled: Bool?
    /// This host has joined the liveset, and is armed.
    var isArmed = false
    /// HA was on, and the pool was not disabled through the statefile since.
    var wasProtected = false

    static let fragments = "/etc/xapi.conf.d"
    static let fragment = fragments + "/holdfast.conf"
    static var stacks: String { setting("cluster-stack-root") ?? "/usr/libexec/xapi/cluster-stack" }
    static var scripts: String { stacks + "/holdfast" }
    static var isChosen: Bool { SmallFile.exists(scripts) }
    static var missingScripts: [String] {
        StackScript.allCases.map { scripts + "/" + $0.rawValue }.filter { !SmallFile.exists($0) }
    }

    /// The value of a key in XAPI's configuration files; the last one wins.
    private static func setting(_ key: String) -> String? {
        let files =
            ["/etc/xapi.conf"]
            + ((try? Folder.names(in: fragments)) ?? []).sorted().map { fragments + "/" + $0 }
        let lines = files.flatMap {
            String(decoding: (try? SmallFile.read($0)) ?? [], as: UTF8.self).split(separator: "\n")
        }
        let pairs = lines.map { $0.prefix { $0 != "#" }.split { " \t=\"".contains($0) }.map(String.init) }
        return pairs.last { $0.count == 2 && $0[0] == key }?[1]
    }

    /// Why an operator must act; nil if XAPI and Holdfast agree.
    var alarm: String? {
        if isArmed, isEnabled == false {
            return "ALARM: XAPI has switched HA off, but this host is still armed. No VM is restarted. Run"
                + " 'xe host-emergency-ha-disable force=true' on each armed host, then 'xe pool-ha-enable'."
        }
        if !isArmed, presentStack == "holdfast" {
            return "ALARM: HA is on for the pool, but this host is not armed. Its VMs are not protected. See"
                + " 'journalctl -t holdfastd', then disable and enable HA."
        }
        guard !isArmed, wasProtected, isEnabled != true else { return nil }
        return
            "ALARM: HA went off on this host without a clean 'xe pool-ha-disable'. Its VMs are not protected."
            + " Run 'xe pool-ha-enable'. If HA should stay off, run 'holdfast xapi status --acknowledge'."
    }
}

extension XAPIStanding {
    init(pool: XAPIValue?) {
        nextStack = XAPIStanding.setting("cluster-stack-default") ?? nextStack
        isEnabled = pool?["ha_enabled"].isTrue
        if isEnabled == true { presentStack = pool?["ha_cluster_stack"].text }
        let memory = StackSession.recall()
        isArmed = StackSession.isOpen && memory?.epoch != .zero && memory?.isDisarmed != true
        wasProtected = ProtectionMark.isSet
    }
}

struct XAPIStatus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show which cluster stack XAPI uses now and next, and whether HA went off unnoticed.",
        discussion: "It exits with 3 if it finds a problem.\n\nEXAMPLE: holdfast xapi status"
    )

    @Flag(help: "Send a new alarm to XAPI as a message. holdfast-xapi-check.timer does this.")
    var alert = false

    @Flag(help: "Accept that HA is off, which ends the alarm.")
    var acknowledge = false

    @OptionGroup var output: Output

    private struct Report: Encodable {
        let standing: XAPIStanding
        let problems: [String]
    }

    func run() throws {
        if acknowledge, !StackSession.isOpen { try ProtectionMark.clear() }
        let xapi = try? XAPIClient(timeout: .seconds(5))
        let pool = try? xapi?.pool()
        let standing = XAPIStanding(pool: pool)
        // XAPI and Holdfast disagree for a moment while HA is enabled or disabled.
        let isChanging =
            pool?["current_operations"].fields.values.contains { $0.text.hasPrefix("ha_") } == true
        let alarm = isChanging ? nil : standing.alarm
        var problems = alarm.map { [$0] } ?? []
        if pool == nil {
            problems.append("XAPI does not answer at \(Dom0.xapiSocket); check it with 'xe host-list'.")
        }
        if standing.nextStack == "holdfast", let link = XAPIStanding.missingScripts.first {
            problems.append("\(link) is missing; run 'holdfast xapi install'.")
        }
        let now =
            standing.presentStack.map { "HA is on, with \($0)" } ?? (pool == nil ? "unknown" : "HA is off")
        try output.show(Report(standing: standing, problems: problems)) { ink in
            ([
                "Pool:      \(now)",
                "This host: Holdfast is \(standing.isArmed ? "armed; see 'holdfast status'" : "not armed")",
                "Next:      after a toolstack restart, 'xe"
                    + " pool-ha-enable' uses \(standing.nextStack), unless an SR needs another",
            ] + problems.map { ink.bad($0) }).joined(separator: "\n")
        }
        if alert, let xapi, let pool { try send(alarm, about: pool, xapi) }
        guard problems.isEmpty else { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    /// Sends each alarm once per boot.
    private func send(_ alarm: String?, about pool: XAPIValue, _ xapi: XAPIClient) throws {
        let sent = StackSession.directory + "/alarm"
        guard let alarm else { return try SmallFile.remove(sent) }
        guard SmallFile.firstLine(of: sent) != alarm else { return }
        let host = SmallFile.firstLine(of: "/proc/sys/kernel/hostname") ?? ""
        try xapi.call(
            "message.create",
            [
                .text("HOLDFAST_HA_IS_OFF"), .number(2), .text("Pool"), pool["uuid"],
                .text("\(host): \(alarm)"),
            ]
        )
        try Folder.make(StackSession.directory)
        try TextFile.write(alarm, to: sent)
    }
}
