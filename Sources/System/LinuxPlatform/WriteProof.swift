import CLinux
package import PoolModel
import Synchronization

/// Gathers the evidence that guests have left no write behind ([WRITE-1]).
///
/// Create it once their last thread is gone. The disks are asked on another thread, because they may hang.
package final class WriteProof {
    private final class Progress: Sendable {
        let state = Mutex((isDone: false, hadFault: false))
    }

    /// A healthy disk answers within this time.
    private static let answerLimit = TimeSpan.seconds(5)

    private let routes: WriteRoutes
    private let progress = Progress()
    private var thread: PlatformThread?
    private var sockets = UnsentWrites()

    package init(_ routes: WriteRoutes) {
        self.routes = routes
        sockets.avoidsHostPorts = routes.avoidsHostPorts
    }

    deinit { if isDone { thread?.join() } }

    private var isDone: Bool { progress.state.withLock { $0.isDone } }

    /// Why a write may still follow; nil proves that no write can.
    ///
    /// The call that first asks the disks waits for them until `deadline`. No other call blocks.
    package func risk(waitingUntil deadline: MonotonicInstant) -> LateWriteRisk? {
        let clock = BootClock()
        if thread == nil, !routes.paths.isEmpty {
            thread = try? PlatformThread.start(name: "hf-flush") { [progress, paths = routes.paths] in
                let hadFault = paths.map(WriteProof.flush).contains(false)
                progress.state.withLock { $0 = (true, hadFault) }
            }
            while !isDone, clock.now() < deadline { clock.sleep(until: clock.now() + .milliseconds(1)) }
        }
        if routes.usesSockets { sockets.look(now: clock.now()) }
        var evidence = WriteEvidence()
        (evidence.areThreadsGone, evidence.areSocketsEmpty) = (true, !sockets.mayArrive)
        (evidence.haveDisksAnswered, evidence.hadDiskFault) = progress.state.withLock { $0 }
        return evidence.risk(on: routes)
    }

    /// Blocks until the kernel has completed or failed the writes to `path`; false if the disk had trouble.
    private static func flush(_ path: String) -> Bool {
        let start = BootClock().now()
        do throws(SystemError) {
            let file = try Descriptor.open(path, [.read, .nonblocking])
            // On NFS, a cached read waits for the file's direct writes.
            _ = try? file.read(4096, at: 0, path: path)
            _ = hf_fsync(file.number)
            _ = try Descriptor.open(path, [.read, .direct, .nonblocking]).read(4096, at: 0, path: path)
        } catch {
            // The disk was deleted, or does not offer direct I/O.
            guard ["ENOENT", "EINVAL"].contains(error.name) else { return false }
        }
        return BootClock().now() - start < answerLimit
    }
}
