import AdminProtocol
import AdminSocket
import FastRecovery
import LinuxPlatform
import ManagerCore
import ManagerRuntime
import PoolModel

/// Carries out the take-overs of the `LockReleaseDecider` on its own thread.
struct LockReleaser {
    private let shared: ManagerSharedState
    private let daemon: AdminClient
    private let clock = BootClock()

    /// How long the connection, and each reply, may take.
    private static let patience = TimeSpan.seconds(2)

    /// Starts the thread, which lives as long as the process.
    static func start(
        shared: ManagerSharedState,
        daemonSocket: String,
        tell: @escaping @Sendable (RecoveryNotice) -> Void
    ) throws(SystemError) {
        let waker = try shared.makeActivityWaker()
        _ = try PlatformThread.start(name: "hf-locks") {
            let daemon = AdminClient(path: daemonSocket, timeout: patience)
            LockReleaser(shared: shared, daemon: daemon).run(waker, tell)
        }
    }

    /// This host's NFS mounts; nil if it has none.
    static func ownMounts() -> [NFSMount]? {
        guard let own = NFSClientFacts.read() else { return nil }
        let mounts = MountTable.nfsMounts(
            in: own.mountTable,
            hostName: own.hostName,
            identifier: own.identifier
        )
        return mounts.isEmpty ? nil : mounts
    }

    private var reports: [Int: AgentReport] { shared.view.core?.payloads.mapValues(\.report) ?? [:] }

    private func run(_ waker: Waker, _ tell: (RecoveryNotice) -> Void) {
        var decider = LockReleaseDecider()
        while true {
            let (view, reports) = (shared.view, reports)
            let usesNFS = reports.values.contains { $0.facts?.nfsMounts != nil }
            let isAnyOut = reports.contains { view.liveset?.members[$0] == nil && $1.facts?.nfsMounts != nil }
            if isAnyOut || decider.hasRetries, let lives = try? daemon.call(LivesCommand()) {
                var notices: [RecoveryNotice] = []
                for target in decider.due(lives, reports, now: clock.now(), into: &notices) {
                    let trouble = takeOver(target)
                    if let notice = decider.ended(target, trouble: trouble, now: clock.now()) { tell(notice) }
                }
                notices.forEach(tell)
            }
            let isIdle = view.isIdle && !decider.hasRetries
            _ = waker.wait(until: clock.now() + .seconds(isIdle ? 600 : usesNFS ? 0.1 : 2))
        }
    }

    private func takeOver(_ target: LockReleaseDecider.Target) -> String? {
        LockReleaser.takeOver(
            target.client,
            minorVersion: target.minorVersion,
            at: (target.server, target.port)
        ) {
            let lives = try daemon.call(LivesCommand())
            return LockReleaseDecider.targets(lives, reports, now: clock.now()).contains(target)
        }
    }

    /// Returns what went wrong; nil if the server has dropped the client.
    static func takeOver(
        _ client: String,
        minorVersion: UInt32,
        at server: (address: String, port: UInt16),
        isDue: () throws -> Bool
    ) -> String? {
        var talk = NFSTakeOver(client: client, minorVersion: minorVersion, verifier: KernelRandom.bits64())
        do {
            let stream = try TCPPort.connect(server.address, server.port, within: LockReleaser.patience)
            while let step = talk.step {
                // The server may have been slow, and this is the step that cannot be undone.
                if step == .createSession, try !isDue() {
                    return "the host is back, or this host is no longer master"
                }
                let deadline = BootClock().now() + LockReleaser.patience
                guard try stream.send(talk.request(step), until: deadline),
                    let reply = try stream.receive(until: deadline, isWhole: NFSTakeOver.isWhole)
                else { throw NFSTakeOver.Failure("no reply to \(step) within \(LockReleaser.patience)") }
                try talk.take(reply)
            }
            return nil
        } catch {
            // If only the tidying up failed, the empty client expires with its lease.
            return talk.hasReleased ? nil : "\(error)"
        }
    }
}
