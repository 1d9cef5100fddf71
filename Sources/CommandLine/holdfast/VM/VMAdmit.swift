import ArgumentParser
import Control
import DaemonAPI
import Foundation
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
    @OptionGroup var connection: Connection

    /// The hook takes exit status 1 as a decision, and every other failure as the lack of one.
    func run() throws {
        let limit = StartHook.limit - .seconds(0.5)
        let text = String(decoding: FileHandle.standardInput.readDataToEndOfFile(), as: UTF8.self)
        let attempt = StartAttempt(definition: text, isIncoming: incoming, isAllowed: allowed)
        let status: RequestStatus
        do throws(CommandFailure) {
            let submitted = try connection.ask(.manager, VMAdmitCommand(uuid: uuid, attempt))
            status = try connection.answer(to: submitted, wait: limit.inSeconds)
        } catch {
            let isDecided = error.code == AdminErrorCode.refusedByMaster.rawValue
            throw CommandFailure(isDecided ? .refused : .unreachable, error.message)
        }
        guard status.state == .pending else { return }
        throw CommandFailure(
            .timedOut,
            "the manager cannot read or write the pool record; see 'holdfast status'"
        )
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
            throw ValidationError("'\(name)' is no name of a VM")
        }
    }

    func run() throws {
        try confirmation.ask(Self.guarantees)
        do throws(SystemError) {
            try Folder.make(StartHook.folder)
            try WholeFile.write([], as: name + ".allowed", in: StartHook.folder)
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
