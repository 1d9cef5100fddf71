import ArgumentParser
import Foundation
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast vm migrate`.
struct VMMove: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "migrate",
        abstract: "Migrate a VM to another host.",
        discussion: """
            The master picks the host unless you name one. The VM keeps running during the migration. If the \
            migration is interrupted, the VM stays on its current host. A busy guest is slowed down until the \
            migration converges. It is cancelled after the pool's migration-limit.

            For a libvirt VM that is off, the command moves its definition to the host that you name.

            EXAMPLE: holdfast vm migrate database --host lab2
            """
    )

    @Argument(help: "The VM.")
    var name: String

    @Option(help: "The destination host.")
    var host: String?
    @Flag(help: "Abort the migration; the VM stays where it is.")
    var cancel = false
    @Flag(help: "Return once the master has accepted, instead of waiting until the VM has moved.")
    var noWait = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        guard !cancel else {
            var command = VMSetCommand(VMSettingsChange(name: name))
            command.change.cancelsMove = true
            command.by = asker.name
            return try request(command)
        }
        var command = VMMoveCommand(vm: name)
        command.host = host
        command.by = asker.name
        guard !noWait, waiting.wait > 0 else { return try request(command) }
        let source = try look()?.host
        try request(command)
        if let source { return try waitUntilMoved(from: source) }
        // The next command is often a start on the new home.
        for _ in 0..<Int(waiting.wait * 5) {
            guard let vm = try look(), vm.host == nil, vm.awaitsHome == true else { return }
            usleep(200_000)
        }
    }

    private func look() throws(CommandFailure) -> VMReport? {
        try connection.ask(.manager, VMListCommand()).vms.first { $0.name == name }
    }

    private func waitUntilMoved(from source: String) throws(CommandFailure) {
        let (clock, advice) = (BootClock(), "'holdfast vm ledger \(name)' says why")
        let begun = clock.now()
        var progress = ProgressBar(output)
        while clock.now() < begun + .seconds(900) {
            usleep(500_000)
            // A restart of the manager does not end the migration.
            guard let list = try? connection.ask(.manager, VMListCommand()) else { continue }
            guard let vm = list.vms.first(where: { $0.name == name }) else {
                throw CommandFailure(.refused, "\(name) is no longer in the pool's list of VMs; \(advice)")
            }
            guard vm.isMoving == true || ["starting", "unknown"].contains(vm.state) else {
                guard let place = vm.host, place != source, place == host ?? place else {
                    throw CommandFailure(.refused, "\(name) has not migrated (\(vm.note)); \(advice)")
                }
                return output.note("\(name) is \(vm.state) on \(place)")
            }
            if clock.now() > begun + .seconds(5) {
                progress.show("waiting (Ctrl-C ends only the wait): \(vm.note)")
            }
        }
        throw CommandFailure(
            .timedOut,
            "\(name) has not arrived after 15 minutes; \(advice). The request stands until you pass --cancel"
        )
    }
}
