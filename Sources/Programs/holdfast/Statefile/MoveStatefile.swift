import AdminProtocol
import ArgumentParser
import DaemonConfig
import Glibc
import LinuxPlatform
import PoolModel
import StatefileLayout
import StatefileMedium

/// `holdfast statefile move` (docs/decisions/0055).
struct MoveStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move",
        abstract: "Move the pool to another statefile while its VMs run.",
        discussion: """
            Only the statefile moves: the VMs' disks stay where they are, and the VMs run on.

            First the new place is made a statefile, and every host tries it; what speaks against it is told for \
            all hosts at once, and nothing is changed. Then high availability is off for some seconds: every \
            host stops using the former statefile, everything in it is copied and read back, all hosts follow, \
            and high availability is on again. A host that fails in these seconds is not replaced before it is \
            back.

            The command may be cut off at any moment: the pool goes on with one statefile, the former or the new \
            one, and the same command finishes the move. Afterwards write the new place into the configuration of \
            each host; until then the hosts remember it.

            EXAMPLE: holdfast statefile move nfs://10.88.0.10/export/pool1
            EXAMPLE: holdfast statefile move iscsi://10.0.0.9/iqn.2026-01.org.example:ha/1 --dry-run
            """
    )

    @Argument(help: "Where to: \(StatefileAddress.forms).", completion: .file())
    var place: String

    @Flag(help: "Look whether every host reaches the new place, and change nothing.")
    var dryRun = false

    @Option(help: ArgumentHelp("The size of a file that is made; a device has its own.", valueName: "size"))
    var size: MemorySize?

    @Option(
        help: "Seconds within which every host has to stop using the former statefile; else it is taken back."
    )
    var within = 30.0

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var transport: TransportAccess
    @OptionGroup var key: KeyAccess
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard (1...40).contains(within) else {
            throw ValidationError("--within \(within) is not between 1 and 40 seconds")
        }
    }

    /// What came of it, for programs.
    struct Outcome: Encodable {
        let from: String
        let to: String
        /// `active` when high availability is on.
        let state: PoolStateWord
        /// How long high availability was off; missing where it was off before, or nothing was moved.
        let secondsOff: Double?
        /// The line for `[statefile]` of each host's configuration; missing where nothing was moved.
        let configurationLine: String?
        let message: String
    }

    func run() throws {
        let settings = try key.presentSettings()
        var target = settings.statefile.source
        target.address = try transport.source(at: place).address
        transport.take(into: &target)
        let teller = StepTeller(isSilent: output.json)
        let pool = MovingPool(connection: connection, asker: asker, teller: teller)
        var move = StatefileMoving(
            from: settings.statefile.source,
            to: target,
            pool: pool,
            authenticator: try key.authenticator()
        )
        if target.address == settings.statefile.source.address {
            return try finish(pool, settings, target, isWantedOn: false)
        }
        let cutOff = try move.cutOff()
        let wasOn = if let cutOff { cutOff.switchesOn } else { try pool.mustBeWhole() }
        try move.prepare(at: place, size: size, confirmation: dryRun ? nil : confirmation)
        if dryRun {
            let message = "every host reaches \(target); nothing was changed"
            return try tell(settings, target, try pool.state(), message, nil, isMoved: false)
        }
        let began = BootClock().now()
        do {
            if wasOn, cutOff == nil { try pool.switchOff() }
            try move.carryOver(within: .seconds(within), switchesOn: wasOn)
        } catch {
            move.takeBack()
            if wasOn { pool.switchOnLater() }
            throw error
        }
        try pool.waitUntilHere(target)
        try finish(pool, settings, target, isWantedOn: wasOn, since: cutOff == nil ? began : nil)
    }

    /// The pool is on the new statefile: high availability on again, where it was.
    private func finish(
        _ pool: MovingPool,
        _ settings: DaemonSettings,
        _ target: StatefileSource,
        isWantedOn: Bool,
        since began: MonotonicInstant? = nil
    ) throws {
        guard isWantedOn else {
            let state = try pool.state()
            let next =
                state == .active ? "" : "; high availability is off: 'holdfast pool ha-enable' switches it on"
            let message = "the pool's statefile is \(target)\(next)"
            return try tell(settings, target, state, message, nil, isMoved: true)
        }
        try pool.waitUntilOn()
        let seconds = began.map { (BootClock().now() - $0).inSeconds }
        let off = seconds.map { "; high availability was off for \(($0 * 10).rounded() / 10) s" } ?? ""
        try tell(settings, target, .active, "the pool has moved to \(target)\(off)", seconds, isMoved: true)
    }

    private func tell(
        _ settings: DaemonSettings,
        _ target: StatefileSource,
        _ state: PoolStateWord,
        _ message: String,
        _ seconds: Double?,
        isMoved: Bool
    ) throws {
        let line = StatefileSettings.line(naming: target.address)
        let isNamed = settings.statefile.configured == "\(target)"
        let outcome = Outcome(
            from: settings.statefile.configured,
            to: "\(target)",
            state: state,
            secondsOff: seconds,
            configurationLine: isMoved && !isNamed ? line : nil,
            message: message
        )
        try output.show(outcome) { ink in
            guard outcome.configurationLine != nil else { return message }
            return
                "\(ink.good(message))\nOn every host, in [statefile] of \(settings.file), write: \(ink.strong(line))"
        }
    }
}

/// Tells each step of a command as it begins, unless the command speaks to a program.
struct StepTeller {
    let isSilent: Bool

    func tell(_ step: String) {
        guard !isSilent else { return }
        print(step)
        // At once, also into a pipe.
        fflush(nil)
    }
}
