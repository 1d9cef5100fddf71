import Control
package import LinuxPlatform
package import ManagerCore
import PoolModel
import Synchronization

/// The file `record.json` in the state directory, written by a thread of its own because a disk can hang.
package final class LocalCopyFile: LocalCopyPort, Sendable {
    private struct Content: Codable {
        /// The public key of the host, which is new in each pool that it joins.
        var hostKey: String
        var copy: LocalCopy
    }

    private struct State {
        var next: LocalCopy?
        var isWriting = false
        var error: String?
    }

    private static let name = "record.json"

    package let inherited: LocalCopy?
    private let directory: String
    private let hostKey: String
    private let state = Mutex(State())
    private let waker: Waker

    /// Reads the file, and starts the thread; a file that cannot be used is kept as `record.json.old`.
    package init(directory: String, hostKey: String, warn: (String) -> Void) throws(SystemError) {
        (self.directory, self.hostKey) = (directory, hostKey)
        waker = try Waker()
        let path = directory + "/" + Self.name
        let bytes = try? SmallFile.read(path, limit: 256 << 20)
        let content = bytes.flatMap { try? Content(jsonBytes: $0) }
        inherited = content?.hostKey == hostKey ? content?.copy : nil
        if let bytes, inherited == nil {
            try? WholeFile.write([bytes], as: Self.name + ".old", in: directory)
            warn(
                "\(path) is damaged or belongs to a former pool; it is kept as \(Self.name).old, and replaced"
            )
        }
        _ = try PlatformThread.start(name: "hf-copy", stackByteCount: 4 << 20) { [self] in
            while true { _ = waker.wait(until: BootClock().now() + writeNext()) }
        }
    }

    package var error: String? { state.withLock { $0.error } }

    package func save(_ copy: LocalCopy) {
        state.withLock { $0.next = copy }
        waker.wake()
    }

    /// Waits for at most 5 s until the last `save` is on the disk.
    package func flush() {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(5)
        while state.withLock({ $0.isWriting || $0.next != nil }), clock.now() < deadline {
            clock.sleep(until: clock.now() + .milliseconds(10))
        }
    }

    /// Returns how long the thread may sleep.
    private func writeNext() -> TimeSpan {
        let taken = state.withLock { state in
            state.isWriting = state.next != nil
            return state.next.take()
        }
        guard let taken else { return .seconds(3600) }
        var failure: String?
        do {
            try WholeFile.write(
                [Content(hostKey: hostKey, copy: taken).jsonBytes()],
                as: Self.name,
                in: directory
            )
        } catch {
            failure = "this host cannot keep its copy of the pool record: \(error); repair that file system"
        }
        state.withLock { [failure] state in
            (state.isWriting, state.error) = (false, failure)
            if failure != nil { state.next = state.next ?? taken }
        }
        return failure == nil ? .zero : .seconds(5)
    }
}
