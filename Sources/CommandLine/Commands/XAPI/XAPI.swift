import ArgumentParser
import Dom0
import FoundationEssentials
import LinuxPlatform
import PoolModel

/// `holdfast xapi`: Holdfast as the cluster stack of an XCP-ng or XenServer pool.
struct XAPI: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "xapi",
        abstract: "Use Holdfast in place of xhad on XCP-ng or XenServer.",
        subcommands: [
            XAPIInstall.self, XAPIUninstall.self, XAPIStatus.self, XAPIWake.self,
            XAPISend.self, XAPIPing.self,
        ]
    )

    static func nextSteps(to stack: String) -> String {
        """
        Nothing changes while HA stays on. To switch the pool to \(stack):
          1. Run this command on every host.
          2. If HA is on, run 'xe pool-ha-disable'.
          3. Run 'xe-toolstack-restart' on every host.
          4. Run 'xe pool-ha-enable heartbeat-sr-uuids=UUID'.
        """
    }
}

struct XAPIInstall: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install",
        abstract: "Make XAPI choose Holdfast when HA is next enabled.",
        discussion:
            "It links the scripts, and writes \(XAPIStanding.fragment).\n\nEXAMPLE: holdfast xapi install"
    )

    func run() throws {
        guard SmallFile.exists(XAPIStanding.stacks) else {
            throw CommandFailure(
                .missing,
                "\(XAPIStanding.stacks) does not exist; nothing was changed; run this on a host with XAPI"
            )
        }
        let program = OwnProgram.sibling("holdfast-cluster-stack")
        guard SmallFile.exists(program) else {
            throw CommandFailure(
                .missing,
                "\(program) is missing; nothing was changed; install the package again"
            )
        }
        do {
            for directory in [XAPIStanding.scripts, XAPIStanding.fragments] { try Directory.make(directory) }
            for link in XAPIStanding.missingScripts {
                try SmallFile.remove(link)
                try Directory.makeLink(link, to: program)
            }
        } catch { throw CommandFailure(.notWritten, "the scripts cannot be linked: \(error); are you root?") }
        try TextFile.write(
            "# 'holdfast xapi uninstall' removes this file.\ncluster-stack-default = holdfast",
            to: XAPIStanding.fragment
        )
        print("Wrote \(XAPIStanding.fragment).\n" + XAPI.nextSteps(to: "Holdfast"))
    }
}

struct XAPIUninstall: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "uninstall",
        abstract: "Make XAPI choose xhad again when HA is next enabled.",
        discussion:
            "The scripts stay, because XAPI needs them until HA is disabled.\n\nEXAMPLE: holdfast xapi uninstall"
    )

    func run() throws {
        do throws(SystemError) { try SmallFile.remove(XAPIStanding.fragment) } catch {
            throw CommandFailure(.notWritten, "\(error); nothing was changed; are you root?")
        }
        do throws(CommandFailure) { try XAPIClient(timeout: .seconds(5)).recordChoice(false) } catch {
            print(
                "\(error)\nThe pool may still expect Holdfast, and raise an alarm. Run this command again later."
            )
        }
        print("\(XAPIStanding.fragment) is removed.\n" + XAPI.nextSteps(to: "xhad"))
    }
}

struct XAPIWake: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "wake",
        abstract: "Make the coordinator read the liveset now.",
        discussion: """
            The daemon runs this at each change of the liveset. It also ends a pause that was set with \
            pool.ha_prevent_restarts_for.

            EXAMPLE: holdfast xapi wake
            """,
        shouldDisplay: false
    )

    @Flag(help: "Wake this host's own XAPI, which is a supporter, so that it notices a lost coordinator.")
    var supporter = false

    func run() throws {
        // Wait only briefly on a supporter: it wakes at once, but its answer can wait for the coordinator.
        let xapi = try supporter ? XAPIClient(timeout: .seconds(2), isLocal: true) : XAPIClient()
        try xapi.call("pool.ha_prevent_restarts_for", [.number(0)])
    }
}
