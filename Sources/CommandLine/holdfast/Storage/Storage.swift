import ArgumentParser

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
        abstract: "Try whether an NFS server can shut a failed host out, as early-start needs it.",
        discussion: """
            It changes no data, disturbs no running VM, and needs no daemon. Run it on every host. The exit \
            status is 3 if the target cannot be used.

            EXAMPLE: holdfast storage check-fencing /srv/disks
            """
    )

    @Argument(help: "A file or folder on an NFS mount.", completion: .file())
    var target: String

    @OptionGroup var output: Output

    func run() throws {
        var check = FencingCheck(target: target)
        try check.tryPath()
        try output.show(check) { _ in check.text }
        if !check.canFence { throw CommandFailure(.reduced, "") }
    }
}
