import ArgumentParser
import Statefile

/// `holdfast storage`: the storage of the VMs' disks.
struct Storage: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Check the storage of the VMs' disks.",
        discussion: "EXAMPLE: holdfast storage check-fencing /srv/disks",
        subcommands: [CheckFencing.self]
    )
}

/// `holdfast storage check-fencing`.
struct CheckFencing: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-fencing",
        abstract: "Try whether storage can shut a failed host out, as early-start needs it.",
        discussion: """
            It changes no data, disturbs no running VM, and needs no daemon. Run it on every host. The exit \
            status is 3 if the target cannot be used.

            EXAMPLE: holdfast storage check-fencing /dev/disk/by-id/wwn-0x6001405a
            """
    )

    @Argument(
        help: "A block device, a URL iscsi://PORTAL/TARGET/LUN, or a path on an NFS mount.",
        completion: .file()
    )
    var target: String

    @Option(
        help: ArgumentHelp(
            "For the URL of a unit that nobody uses: reserve it, and shut this host out under a second initiator name.",
            discussion:
                "Nobody else can write meanwhile. The first block is written again with its own content.",
            valueName: "iqn"
        )
    )
    var shutOutAs: String?

    @Option(help: ArgumentHelp("For a URL: the file with the CHAP secrets, mode 600.", valueName: "file"))
    var chapFile: String?

    @Option(
        help: ArgumentHelp("For a URL: the name to log in with. (default: this host's)", valueName: "iqn")
    )
    var initiatorName: String?

    @OptionGroup var output: Output

    func run() throws {
        var check = FencingCheck(target: target)
        if target.contains("://") {
            try check.tryURL(try source(), rivalName: shutOutAs)
        } else {
            guard shutOutAs == nil else {
                throw CommandFailure(.usage, "--shut-out-as needs two sessions, so it needs an iscsi:// URL")
            }
            try check.tryPath()
        }
        try output.show(check) { _ in check.text }
        if !check.canFence { throw CommandFailure(.reduced, "") }
    }

    private func source() throws(CommandFailure) -> StatefileSource {
        do throws(StatefileAddressError) {
            var source = StatefileSource(try StatefileAddress(target))
            (source.chapFile, source.initiatorName) = (chapFile, initiatorName)
            return source
        } catch { throw CommandFailure(.usage, "the URL \(error)") }
    }
}
