import ArgumentParser
import PoolModel
import Statefile
import StatefileLayout

/// `holdfast statefile format`.
struct FormatStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "format",
        abstract: "Make a file or device the statefile of a new pool generation.",
        discussion: """
            The command inspects the target first. It creates a missing file and formats an empty target \
            without asking. It replaces a statefile only after a confirmation or with --yes, and refuses while \
            a host writes to it. It refuses a file system, a partition table or any other unknown data unless \
            you also pass --force.

            The order of --host is the order of the host table; it stays for the life of the pool.

            EXAMPLE: holdfast statefile format /srv/statefile --host lab1 --host lab2 --host lab3 --profile fast
            """
    )

    @Argument(help: "The file, device or URL (\(StatefileAddress.forms)).", completion: .file())
    var path: String

    @Option(
        name: .long,
        help: ArgumentHelp("A host of the pool, in the order of the table; repeat it.", valueName: "name")
    )
    var host: [String]

    @Option(help: "The pool's timing: conservative, default or fast. (default: default)")
    var profile: Profile?

    @Option(
        help: ArgumentHelp(
            "The longest stall of the storage to survive, instead of a profile.",
            valueName: "seconds"
        )
    )
    var storageStallTolerance: Double?

    @OptionGroup var majority: MajorityLeaseOption

    @Option(help: ArgumentHelp("The size of a new file. Ignored for a device.", valueName: "size"))
    var size: MemorySize?

    @Flag(help: "Overwrite unknown data, or a statefile in use. Still needs a confirmation or --yes.")
    var force = false

    @OptionGroup var record: RecordSize
    @OptionGroup var transport: TransportAccess
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var key: KeyAccess
    @OptionGroup var output: Output

    /// The profiles by their names in the configuration.
    enum Profile: String, ExpressibleByArgument, CaseIterable {
        case conservative
        case `default`
        case fast

        var choice: TimingChoice {
            switch self {
            case .conservative: .conservative
            case .default: .standard
            case .fast: .fast
            }
        }
    }

    func validate() throws {
        guard profile == nil || storageStallTolerance == nil else {
            throw ValidationError(
                "give either --profile or --storage-stall-tolerance; all times follow from one of them"
            )
        }
        if let seconds = storageStallTolerance, !(0...600).contains(seconds) {
            throw ValidationError("--storage-stall-tolerance \(seconds) is not between 0 and 600 seconds")
        }
        do throws(HostTableError) { try StatefileHeader.check(host) } catch {
            throw ValidationError("\(error)")
        }
    }

    func run() throws {
        let choice: TimingChoice
        if let storageStallTolerance {
            choice = .storageStallTolerance(.seconds(storageStallTolerance))
        } else {
            choice = (profile ?? .default).choice
        }
        do throws(TimingError) { try Timing(choice).check() } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        var authenticator = try key.authenticator()
        let source = try transport.source(at: path)
        var plan = StatefilePlan(hostNames: host, timing: choice)
        plan.majorityLease = majority.span
        plan.poolCopyLimit = record.bytes ?? plan.poolCopyLimit
        let target = FormatTarget(path: path, isForced: force, confirmation: confirmation)
        do {
            plan.mayDestroyContent = try target.mayDestroyContent(source, authenticator: &authenticator)
            let size = try target.sizeOfNewFile(source, plan, wanted: size)
            let use = StatefileUse(.exclusive, .tool, createByteCount: size)
            var device = try source.device(for: use)
            _ = try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
        } catch let error as StatefileError {
            throw CommandFailure(error)
        }
        let dump = try StatefileReading.dump(source, authenticator: &authenticator)
        let contents = StatefileContents(path: "\(source)", dump: dump)
        try output.show(contents) { StatefileText(contents: contents, ink: $0).made }
    }
}
