import CephAccess
import Glibc
import LinuxPlatform
import PoolModel
import Synchronization

/// Shuts out the clients that wrote a host's blocks before this client ([VIEW-3]).
///
/// Blocklisting needs the monitors, and can take long. The work has its own thread, so that rounds go on
/// meanwhile.
final class Succession: Sendable {
    private struct Content {
        var predecessors: Set<String> = []
        var isWorking = false
        var thread: PlatformThread?
        var error: CephError?
    }

    private let objects: StatefileObjects
    private let prefix: String
    private let content = Mutex(Content())

    /// A blocklist entry lasts a week: no kernel sends for that long, and the OSD map does not grow for ever.
    private static let entrySeconds = 7 * 24 * 3600

    /// `writer` names the host and the purpose.
    init(_ objects: StatefileObjects, writer: String) {
        self.objects = objects
        prefix = "client/\(writer)/"
    }

    /// Registers this client before reading the list, so that of two clients at least one sees the other.
    func register() throws(CephError) {
        let own = try objects.ceph.address()
        guard CephConnection.isOneClient(own) else {
            throw CephError(.failed, "librados calls this client '\(own)', which nobody could blocklist")
        }
        try objects.set(key: prefix + own, isPresent: true)
        let others = try objects.keys(after: prefix).filter { $0 != own && CephConnection.isOneClient($0) }
        content.withLock { $0.predecessors.formUnion(others) }
    }

    /// Starts an attempt if one is due, and returns how many predecessors may still write.
    ///
    /// The call does not block, and throws the error of the last attempt.
    func advance() throws(CephError) -> Int {
        let (count, error) = content.withLock { content in
            if !content.predecessors.isEmpty, !content.isWorking {
                let (clients, wasRefused) = (content.predecessors, content.error?.kind == .forbidden)
                content.thread?.join()
                content.thread = try? PlatformThread.start(name: "hf-blocklist") { [self] in
                    attempt(clients, wasRefused: wasRefused)
                }
                content.isWorking = content.thread != nil
            }
            return (content.predecessors.count, content.error)
        }
        if let error { throw error }
        return count
    }

    private func attempt(_ clients: Set<String>, wasRefused: Bool) {
        var failure: CephError?
        do throws(CephError) {
            if wasRefused { endIfMended() }
            for client in clients {
                try objects.ceph.blocklist(client, seconds: Succession.entrySeconds, pool: objects.pool)
            }
            try objects.ceph.waitForLatestMap()
            // These writes carry the new map's epoch, so the first object's OSD has that map afterwards.
            for client in clients { try objects.set(key: prefix + client, isPresent: false) }
        } catch {
            failure = error
        }
        content.withLock { [failure] content in
            if failure == nil { content.predecessors.subtract(clients) }
            (content.isWorking, content.error) = (false, failure)
        }
    }

    /// Ends this client once the user's capabilities are repaired.
    ///
    /// A session keeps the capabilities that it began with, so only a new client can use the repaired ones.
    private func endIfMended() {
        sleep(5)
        let survey = CephPoolSurvey(login: objects.ceph.login, pool: objects.pool)
        if (try? survey.run(until: BootClock().now() + .seconds(15))) != nil { _exit(0) }
    }
}
