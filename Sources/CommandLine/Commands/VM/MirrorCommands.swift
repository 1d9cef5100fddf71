import ArgumentParser
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast mirror`: the disks that `vm move-disk --mirror` has made.
struct MirrorCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mirror",
        abstract: "List, grow and repair the disks that are kept on two hosts.",
        subcommands: [MirrorList.self, MirrorGrow.self, MirrorChoose.self, MirrorRemove.self]
    )
}

struct MirrorList: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Show each mirrored disk, and whether both of its copies are current.",
        discussion: "EXAMPLE: holdfast mirror list"
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let report = try connection.ask(.manager, VMListCommand())
        let mirrors = report.mirrors ?? []
        connection.printBlindness(output)
        try output.show(CommandAnswers.Mirrors(mirrors: mirrors)) { ink in
            var table = TextTable(["VM", "DISK", "DEVICE", "SIZE", "HOSTS", "STATE", "NOTE"])
            for mirror in mirrors {
                let cells = [
                    mirror.vm, mirror.device, mirror.path, "\(mirror.bytes >> 20) MiB",
                    mirror.copies.map(\.host).joined(separator: ","), mirror.state.rawValue,
                    (mirror.isUsed ? "" : "no longer in use; ") + mirror.note,
                ]
                table.add(cells.map { .init($0) })
            }
            let text =
                mirrors.isEmpty ? "no mirror is known; see 'holdfast vm move-disk --help'" : table.text(ink)
            return ([text] + report.warnings.map { ink.warning("! ") + $0 }).joined(separator: "\n")
        }
    }
}

struct MirrorGrow: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "grow",
        abstract: "Make a mirrored disk larger, also while its VM runs.",
        discussion: """
            The VM is not protected until the new part has been copied.

            EXAMPLE: holdfast mirror grow web --size 40GiB
            """
    )

    @Argument(help: "The VM.") var name: String
    @Option(help: "The new size, such as 40GiB.") var size: MemorySize
    @Option(help: "The disk, such as vda, if the VM has several.") var disk: String?
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let all = try connection.mirrors(of: name)
        let chosen = all.filter { disk == nil || $0.device == disk || $0.path == disk }
        guard chosen.count == 1 else {
            throw CommandFailure(
                .usage,
                "name one of these with --disk: \(all.map(\.device).joined(separator: ", "))"
            )
        }
        let growth = GrowMirrorRequest(path: chosen[0].path, bytes: size.mebibytes << 20)
        try request(growth)
        guard waiting.wait > 0 else { return }
        try connection.showProgress(growth, for: .seconds(300), output, advice: "see 'holdfast mirror list'")
    }
}

struct MirrorChoose: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "choose",
        abstract: "Go on with one host's copy of a VM's disks, although it may lack writes.",
        discussion: """
            Use it when the current copy is gone for good, or after a split brain. It says what you lose, and \
            asks first. A copy that returns with newer data is kept until you choose again.

            EXAMPLE: holdfast mirror choose web --host host2
            """
    )

    @Argument(help: "The VM.") var name: String
    @Option(help: "The host whose copy counts from now on.") var host: String
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var (choices, losses) = ([String: DiskMirror.Choice](), [String]())
        let members = try connection.ask(.daemon, StatusCommand()).members
        for mirror in try connection.mirrors(of: name) {
            guard let own = mirror.copies.first(where: { $0.host == host }),
                let other = mirror.copies.first(where: { $0.host != host })
            else {
                throw CommandFailure(
                    .usage,
                    "\(host) has no copy of \(mirror.device); see 'holdfast mirror list'"
                )
            }
            // Also choose if the other host is away: the chosen host may be unable to read its last claim.
            let isOtherAway = !members.contains(other.host)
            guard mirror.state == .split || own.obstacle != nil || mirror.state == .degraded && isOtherAway
            else { continue }
            choices[mirror.path] = .init(
                id: .random(in: 1 ... .max),
                host: host,
                discardsOther: mirror.state == .split
            )
            losses.append(
                mirror.state == .split
                    ? "The copy of \(mirror.device) on \(other.host) will be overwritten. It \(use(other)), and that on"
                        + " \(host) \(use(own))."
                    : "The copy of \(mirror.device) on \(host) was last equal to the other \(age(own.equalAt)). The VM"
                        + " loses all that it has written only on \(other.host) since."
            )
        }
        guard !choices.isEmpty else {
            throw CommandFailure(
                .refused,
                "\(host) has current copies of the disks of '\(name)'; nothing was changed"
            )
        }
        try confirmation.ask(losses.joined(separator: "\n"))
        if confirmation.yes { losses.forEach { output.printStep($0) } }
        try request(ChooseCopyRequest(choices))
    }

    private func use(_ copy: MirrorReport.Copy) -> String {
        copy.isInUse ? "is in use" : "was last in use \(age(copy.usedAt))"
    }

    private func age(_ seconds: Int64?) -> String {
        seconds.map { "\(TimeText.span(Int(max(0, WallClock.secondsSince1970 - $0)) * 1000)) ago" }
            ?? "at an unknown time"
    }
}

struct MirrorRemove: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Delete both copies of a mirrored disk that no VM uses.",
        discussion: "EXAMPLE: holdfast mirror remove /dev/drbd481516"
    )

    @Argument(help: "Its device, as 'holdfast mirror list' shows it.") var device: String
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try confirmation.ask("All data on \(device) will be deleted on both hosts.")
        let removal = RemoveMirrorRequest(path: device)
        try request(removal)
        guard waiting.wait > 0 else { return }
        try connection.showProgress(
            removal,
            for: .seconds(300),
            output,
            advice: "each host deletes its copy when it can"
        )
    }
}

extension Connection {
    fileprivate func mirrors(of vm: String) throws(CommandFailure) -> [MirrorReport] {
        let mirrors = try ask(.manager, VMListCommand()).mirrors?.filter { $0.isUsed && $0.vm == vm } ?? []
        guard mirrors.isEmpty else { return mirrors }
        throw CommandFailure(.refused, "no VM '\(vm)' has a mirrored disk; 'holdfast mirror list' shows all")
    }
}
