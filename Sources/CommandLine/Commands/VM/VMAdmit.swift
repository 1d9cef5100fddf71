import ArgumentParser
import Control
import DaemonAPI
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast vm admit`, which the libvirt hook runs with the domain's XML on standard input.
struct VMAdmit: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admit",
        abstract: "Ask whether this host's libvirt may start a VM.",
        shouldDisplay: false
    )

    @Argument(help: "The VM's UUID.") var uuid: String
    @Flag(help: "It migrates to this host.") var incoming = false
    @Flag(help: "The operator has run 'vm allow-start'.") var allowed = false
    @Option(help: "The directory with the manager's lists.") var lists = StartHook.directory
    @OptionGroup var connection: Connection

    /// Exit status 0 admits the emulator.
    ///
    /// Only a domain that is unrelated to the pool needs no approval from the manager.
    func run() throws {
        let deadline = BootClock().now() + StartHook.limit - .seconds(0.5)
        // A manager that has said "not yet" ends the wait itself, and may be opening a mirror.
        let latest = BootClock().now() + StartHook.mirrorLimit
        let domain = HookDomain.fromStandardInput()
        let finding = HookLists(directory: lists).finding(about: domain, uuid: uuid)
        let silenceEnds = finding == .unrelated ? BootClock().now() + StartHook.unrelatedLimit : deadline
        var refusal: String?
        var silence = "holdfast-manager has not decided in time; see 'holdfast status'"
        do throws(CommandFailure) {
            let attempt = StartAttempt(definition: domain.text, isIncoming: incoming, isAllowed: allowed)
            var status = try ask(VMAdmitCommand(uuid: uuid, attempt), until: silenceEnds)
            for _ in Polling(for: latest - BootClock().now(), every: .milliseconds(100)) {
                guard status.state == .pending else { return }
                refusal = status.answers?.values.first?.text
                let end = refusal == nil ? silenceEnds : latest
                guard BootClock().now() < end else { break }
                status = try ask(RequestStatusCommand(id: status.id), until: end)
            }
        } catch {
            guard error.code != AdminErrorCode.refusedByMaster.rawValue else {
                throw CommandFailure(.refused, error.message)
            }
            silence = error.message
        }
        guard !StartHook.admitsUnanswered(finding, hasObjected: refusal != nil, isAllowed: allowed) else {
            return
        }
        throw CommandFailure(
            .refused,
            refusal
                ?? "'\(domain.name)' \(finding.words), and holdfast-manager has not permitted it here. Another host may"
                + " use its disks now, and two users would destroy them. For an emergency, see"
                + " 'holdfast vm allow-start --help'.\n\(silence)"
        )
    }

    private func ask<Command: AdminCommand>(_ command: Command, until end: MonotonicInstant)
        throws(CommandFailure)
        -> Command.Reply
    {
        var connection = connection
        connection.timeout = max((end - BootClock().now()).inSeconds, 0.2)
        return try connection.client(of: .manager).ask(.manager, command)
    }
}

extension StartHook.Finding {
    fileprivate var words: String {
        switch self {
        case .unrelated: "uses no disk of a Holdfast pool"
        case .poolVM: "belongs to a Holdfast pool"
        case .sharesDisk(let disk, let vm): "uses a disk of a Holdfast pool (\(disk), of the VM '\(vm)')"
        case .unknown(let reason): "may use a disk of a Holdfast pool (\(reason))"
        }
    }
}

/// `holdfast vm shared-files`, which the libvirt hook runs with the domain's XML when an emulator has ended.
struct VMSharedFiles: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shared-files",
        abstract: "List the files of a domain that a VM on another host may be writing.",
        shouldDisplay: false
    )

    @Argument(help: "The domain's UUID.") var uuid: String
    @Flag(help: "The pool has given this run up, and may have restarted the VM.") var abandoned = false
    @Option(help: "The directory with the manager's lists.") var lists = StartHook.directory

    func run() {
        let files = HookLists(directory: lists).sharedFiles(
            of: .fromStandardInput(),
            uuid: uuid,
            isAbandoned: abandoned
        )
        for path in files { print(path) }
    }
}

struct VMAllowStart: ParsableCommand {
    private static let guarantees = """
        The other hosts may not learn of this start. You must guarantee all of this, or the VM's disks are destroyed:
          1. Nothing else uses its disks, inside or outside the pool, except the source of a migration.
          2. Its definition on this host names its newest disks.
          3. No other host starts it. On each, run 'systemctl mask --now holdfast-manager', or keep it switched off.
             Undo that only when 'holdfast status' on this host shows that it has the statefile and its manager works.
        """

    static let configuration = CommandConfiguration(
        commandName: "allow-start",
        abstract: "In an emergency, let libvirt on this host start or receive a VM once.",
        discussion: """
            The libvirt hook refuses a start that the pool cannot record, for example without the statefile. This \
            command lets the next 'virsh start' or incoming migration pass, within five minutes. It needs neither \
            the daemon nor the manager. The hook still refuses if a working host reports that it runs the VM.

            \(guarantees)

            EXAMPLE: holdfast vm allow-start web
            """
    )

    @Argument(help: "The VM, by its name in libvirt or its UUID.") var name: String
    @OptionGroup var confirmation: Confirmation

    func validate() throws {
        guard !name.isEmpty, !name.contains("/") else {
            throw ValidationError("'\(name)' is not a valid VM name")
        }
    }

    func run() throws {
        try confirmation.ask(Self.guarantees)
        do throws(SystemError) {
            try Directory.make(StartHook.directory)
            try WholeFile.write([], as: name + ".allowed", in: StartHook.directory)
        } catch {
            throw CommandFailure(
                .refused,
                "the start is not allowed: \(error); run this as root, while libvirt runs"
            )
        }
        if confirmation.yes { print(Self.guarantees) }
        print("libvirt on this host may start or receive '\(name)' once, within five minutes")
    }
}
