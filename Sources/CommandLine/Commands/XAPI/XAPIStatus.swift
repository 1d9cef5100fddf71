import ArgumentParser
import ClusterStack
import Config
import Dom0
import LinuxPlatform
import PoolModel

/// What XAPI and Holdfast each believe about HA on this host.
struct XAPIStanding: Codable {
    /// The cluster stack that XAPI's configuration files select.
    var nextStack = "xhad"
    /// The cluster stack of the pool while HA is on.
    var presentStack: String?
    /// Nil if XAPI does not answer.
    var isEnabled: Bool?
    /// This host has joined the liveset, and is armed.
    var isArmed = false
    /// HA was on, and the pool was not disabled since.
    var wasProtected = false
    /// The pool's database says that Holdfast was chosen; that outlives a new installation of every host.
    var isChosenByPool = false

    /// The key that records the choice of Holdfast in the pool's `other-config`.
    static let choiceKey = "holdfast-chosen"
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
            + ((try? Directory.names(in: fragments)) ?? []).sorted().map { fragments + "/" + $0 }
        let lines = files.flatMap {
            String(decoding: (try? SmallFile.read($0)) ?? [], as: UTF8.self).split(separator: "\n")
        }
        let pairs = lines.map { $0.prefix { $0 != "#" }.split { " \t=\"".contains($0) }.map(String.init) }
        return pairs.last { $0.count == 2 && $0[0] == key }?[1]
    }

    var isOnWrongStack: Bool { presentStack == "xhad" && (nextStack == "holdfast" || isChosenByPool) }

    /// Why an operator must act; nil if XAPI and Holdfast agree.
    var alarm: String? {
        if isOnWrongStack {
            return
                "ALARM: HA runs on xhad, although Holdfast was chosen. An upgrade from the installer removes"
                + " Holdfast. Install it on each host, run 'holdfast xapi install', and follow its steps. To stay"
                + " with xhad, run 'holdfast xapi uninstall' on each host."
        }
        if isArmed, isEnabled == false {
            return "ALARM: XAPI has switched HA off, but this host is still armed. No VM is restarted. Run"
                + " 'xe host-emergency-ha-disable force=true' on each armed host, then 'xe pool-ha-enable'."
        }
        if !isArmed, presentStack == "holdfast" {
            return "ALARM: HA is on for the pool, but this host is not armed. Its VMs are not protected. See"
                + " \(Dom0.daemonLog), then disable and enable HA."
        }
        guard !isArmed, wasProtected, isEnabled != true else { return nil }
        guard isEnabled == false else {
            return "ALARM: HA was on, but this host has not joined again, so it is not armed. If it has just"
                + " booted, XAPI keeps trying; check the heartbeat SR and the network, and see \(Dom0.daemonLog)."
        }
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
        isChosenByPool = pool?["other_config"][XAPIStanding.choiceKey].text == "true"
    }
}

extension XAPIClient {
    /// Records in the pool's database whether Holdfast is chosen.
    func recordChoice(_ isChosen: Bool) throws(CommandFailure) {
        let key = try records("pool").keys.map(XAPIValue.text) + [.text(XAPIStanding.choiceKey)]
        try call("pool.remove_from_other_config", key)
        if isChosen { try call("pool.add_to_other_config", key + [.text("true")]) }
    }
}

struct XAPIStatus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show which cluster stack XAPI uses now and next, and whether HA went off unnoticed.",
        discussion: "It exits with 3 if it finds a problem.\n\nEXAMPLE: holdfast xapi status"
    )

    @Flag(help: "Send a new alarm, and any waiting message, to XAPI. holdfast-xapi-check.timer does this.")
    var alert = false

    @Flag(help: "Accept that HA is off, which ends the alarm.")
    var acknowledge = false

    @OptionGroup var output: Output

    struct Report: Codable {
        let standing: XAPIStanding
        let problems: [String]
    }

    func run() throws {
        if acknowledge, !StackSession.isOpen { try ProtectionMark.clear() }
        let xapi = try? XAPIClient(timeout: .seconds(5))
        let pool = try? xapi?.pool()
        let standing = XAPIStanding(pool: pool)
        // Raise no alarm while HA is being enabled or disabled; XAPI and Holdfast disagree briefly then.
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
        if alert, let xapi, pool != nil {
            try post(alarm, standing)
            try xapi.sendMessages()
            if standing.nextStack == "holdfast", !standing.isChosenByPool { try xapi.recordChoice(true) }
        }
        guard problems.isEmpty else { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    /// Puts each alarm into the outbox once per boot.
    private func post(_ alarm: String?, _ standing: XAPIStanding) throws {
        let sent = StackSession.directory + "/alarm"
        guard let alarm else { return try SmallFile.remove(sent) }
        var message = XAPIMessage(.haIsOff, alarm, wallSeconds: nil)
        if standing.isOnWrongStack {
            // All hosts write the same text until HA is enabled again, so XAPI gets it once.
            let file = try? XMLNode(parsing: TextFile.read(Dom0.configuration))
            message.name = .notInUse
            message.text += " (HA generation \(file?["common-config/GenerationUUID"]?.text ?? "unknown"))"
        } else {
            message.text = "\(SmallFile.firstLine(of: "/proc/sys/kernel/hostname") ?? ""): \(alarm)"
            message.wallSeconds = WallClock.secondsSince1970
        }
        guard SmallFile.firstLine(of: sent) != message.text else { return }
        try Outbox.add(message)
        try Directory.make(StackSession.directory)
        try TextFile.write(message.text, to: sent)
    }
}
