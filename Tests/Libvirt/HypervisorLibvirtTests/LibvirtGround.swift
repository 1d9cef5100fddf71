import Glibc
import HypervisorContract
import Hypervisors
import LabPlatform
import LabWorld
import LinuxPlatform
import ManagerAPI
import PoolModel

/// Two hosts with a libvirtd each, on one VM, and QEMU guests that need no kernel.
///
/// All clauses share the two: a fresh libvirtd takes seconds to look at its emulator.
final class LibvirtGround: DriverGround {
    /// The daemons, started once and ended with this process.
    private static let daemons = Result { () throws(LabError) in try [Daemon(0), Daemon(1)] }
    private let daemons: [Daemon]
    /// For emulated guests; a fresh libvirtd also has to look at its emulator, which takes it half a minute.
    let timeout = DriverTimeouts(.seconds(60))

    init() throws {
        daemons = try LibvirtGround.daemons.get()
        _ = timeout.wait { (0...1).allSatisfy { ask($0, "list").contains("Id") } }
    }

    private static let root = "/tmp/holdfast-libvirt-\(Processes.ownPid)"

    /// One libvirtd with its directories.
    final class Daemon: Sendable {
        let directory: String
        let home: LibvirtHome

        init(_ number: Int) throws(LabError) {
            if number == 0 { atexit { FileTree.removeAll(LibvirtGround.root) } }
            directory = "\(LibvirtGround.root)/\(number)"
            var home = LibvirtHome(
                host: "contract\(number)",
                run: directory + "/run",
                state: directory + "/state",
                address: "127.0.0.1",
                port: 17_000 + Int(Processes.ownPid) % 200 * 200 + number * 100
            )
            home.neighbours = ["contract0", "contract1"]
            self.home = home
            let (disks, boot) = (LibvirtGround.root + "/disks", directory + "/boot")
            try FileTree.makeDirectory(disks)
            try FileTree.makeDirectory(boot)
            if !FileTree.exists(disks + "/contract.disk") {
                let disk = try LabDescriptor(
                    path: disks + "/contract.disk",
                    flags: OpenFlags.createNew
                )
                _ = disk.resize(to: GuestRecord.diskBytes)
            }
            try LibvirtHome.writeBootImage(in: boot, host: "contract\(number)", boot: "test")
            try home.prepare(shared: disks, boot: boot)
            try start()
        }

        /// Restarted when it ends, as systemd would; it ends with its thread, and that one with this
        /// process.
        func start() throws(LabError) {
            let (path, command) = (directory + "/daemon.log", home.command)
            do throws(SystemError) {
                _ = try PlatformThread.start(name: "libvirtd") {
                    let start = ProgramStart(command.path, command.arguments)
                    while let log = try? LabDescriptor(path: path, flags: OpenFlags.appendToLog),
                        let pid = try? Processes.start(start, output: log, errors: log)
                    {
                        _ = Processes.waitForEnd(of: pid)
                        BootClock().sleep(until: BootClock().now() + .milliseconds(200))
                    }
                    while true { BootClock().sleep(until: BootClock().now() + .seconds(3600)) }
                }
            } catch {
                throw LabError("no thread for libvirtd: \(error)")
            }
        }
    }

    func makeDriver(host: Int) throws -> any HypervisorDriver {
        let (directory, home) = (daemons[host].directory, daemons[host].home)
        return try LibvirtDriver(
            LibvirtAddress(uri: home.uri, runDirectory: home.pidFiles, migrationURI: home.migrationURI),
            DriverSettings(boot: "boot-1", directory: directory + "/guests", guestCgroup: nil, totalMiB: 1024)
        )
    }

    /// The lab's guest, with a disk that it cannot write: libvirt migrates one that it can only where it
    /// knows the disk's file system as a shared one, and the directory of this test is none.
    static let definition = LibvirtGuest(name: "contract", number: 1).definition.split(
        separator: "<target dev='vdb' bus='virtio'/>"
    ).joined(separator: "<target dev='vdb' bus='virtio'/><readonly/>")

    static let uuid = LibvirtGuest(name: "contract", number: 1).uuid
    var uuid: String { Self.uuid }

    func definition(_ sample: SampleGuest) -> String {
        let definition = LibvirtGround.definition
        switch sample {
        case .runs: return definition
        case .impossible:
            return definition.split(separator: "qemu-system-x86_64").joined(separator: "no-such-emulator")
        }
    }

    /// Its emulator is there, and the guest's processors are let run: asked of virsh.
    func isExecuting(_ name: String, host: Int) -> Bool { ask(host, "domstate", name).hasPrefix("running") }

    func ask(_ host: Int, _ words: String...) -> String {
        (try? Processes.run("/usr/bin/virsh", ["-c", daemons[host].home.uri] + words)) ?? ""
    }

    func migrationURI(of host: Int) -> String { daemons[host].home.migrationURI }

    func directory(of host: Int) -> String { daemons[host].directory }

    func pid(ofDaemon host: Int) -> Int32? {
        SmallFile.firstLine(of: daemons[host].home.run + "/libvirtd.pid").flatMap { Int32($0) }
    }
}
