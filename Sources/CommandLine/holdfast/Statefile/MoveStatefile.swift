import ArgumentParser
import Config
import DaemonAPI
import Glibc
import LinuxPlatform
import PoolModel
import Statefile
import StatefileLayout

/// `holdfast statefile move` (decision 0055).
struct MoveStatefile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move",
        abstract: "Move the pool to another statefile while its VMs run.",
        discussion: """
            Only the statefile moves: the VMs' disks stay where they are, and the VMs keep running.

            The command first formats the new location, and every host tests it. If a host cannot use it, the \
            command reports the problems of all hosts and changes nothing. Otherwise it turns high \
            availability off for a few seconds. Every host stops using the old statefile, the content is \
            copied and verified, and all hosts switch over. Then high availability is turned on again. If a \
            host fails during these seconds, its VMs are not restarted until it is back.

            You can interrupt the command at any time. The pool continues with either the old or the new \
            statefile. Repeat the command to finish the move. Afterwards, write the new location into each \
            host's configuration. Until then the hosts remember it.

            EXAMPLE: holdfast statefile move nfs://10.88.0.10/export/pool1
            EXAMPLE: holdfast statefile move iscsi://10.0.0.9/iqn.2026-01.org.example:ha/1 --dry-run
            """
    )

    @Argument(help: "The new location: \(StatefileAddress.forms).", completion: .file())
    var place: String

    @Flag(help: "Check that every host reaches the new location, and change nothing.")
    var dryRun = false

    @Option(help: ArgumentHelp("The size of a new file. Ignored for a device.", valueName: "size"))
    var size: MemorySize?

    @Option(
        help: "Seconds to wait for every host to release the old statefile before the move is cancelled."
    )
    var within = 30.0

    @OptionGroup var record: RecordSize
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

    /// The result for `--json`.
    struct Outcome: Codable {
        let from: String
        let to: String
        /// `active` when high availability is on.
        let state: PoolStateWord
        /// How long high availability was off; nil if it was already off or nothing was moved.
        let secondsOff: Double?
        /// The line for `[statefile]` of each host's configuration; nil if nothing was moved.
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
        try move.prepare(
            at: place,
            size: size,
            recordBytes: record.bytes,
            confirmation: dryRun ? nil : confirmation
        )
        if dryRun {
            let message = "every host reaches \(target); nothing was changed"
            return try report(settings, target, try pool.state(), message, nil, isMoved: false)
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

    /// Reports the move, after waiting for high availability if it was on before.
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
            return try report(settings, target, state, message, nil, isMoved: true)
        }
        try pool.waitUntilOn()
        let seconds = began.map { (BootClock().now() - $0).inSeconds }
        let off = seconds.map { "; high availability was off for \(($0 * 10).rounded() / 10) s" } ?? ""
        try report(settings, target, .active, "the pool has moved to \(target)\(off)", seconds, isMoved: true)
    }

    private func report(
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

/// Prints each step of a command as it begins, unless the output is JSON.
struct StepTeller {
    let isSilent: Bool

    func report(_ step: String) {
        guard !isSilent else { return }
        print(step)
        // Flush so that a pipe also gets the line at once.
        fflush(nil)
    }
}
