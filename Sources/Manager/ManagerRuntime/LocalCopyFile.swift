import Control
package import LinuxPlatform
import ManagerAPI
package import ManagerCore
import PoolModel
import Synchronization

/// The file `record.json` in the state directory, written by a thread of its own because a disk can hang.
///
/// Its first line is a whole copy. Each further line holds what has changed since, and the file is written
/// anew when those lines have half the size of the first.
package final class LocalCopyFile: LocalCopyPort, Sendable {
    private struct Content: Codable {
        /// The public key of the host, which is new in each pool that it joins.
        var hostIdentity: String
        var copy: LocalCopy
        /// After the first line: the changed items of the record, which `copy` then lacks.
        var changes: [String: String]?
    }

    /// What the file holds, and how many bytes may still be appended.
    private typealias Written = (record: PoolRecord, roomBytes: Int)

    private struct State {
        var next: LocalCopy?
        var isWriting = false
        var error: String?
    }

    private static let name = "record.json"

    package let inherited: LocalCopy?
    private let directory: String
    private let hostIdentity: String
    private let state = Mutex(State())
    private let waker: Waker

    /// Reads the file, and starts the thread; a file that cannot be used is kept as `record.json.old`.
    package init(directory: String, hostIdentity: String, warn: (String) -> Void) throws(SystemError) {
        self.directory = directory
        self.hostIdentity = hostIdentity
        waker = try Waker()
        let path = directory + "/" + Self.name
        let bytes = try? SmallFile.read(path, limit: 256 << 20)
        let content = bytes.flatMap { try? Self.content(of: $0) }
        inherited = content?.hostIdentity == hostIdentity ? content?.copy : nil
        if let bytes, inherited == nil {
            try? WholeFile.write([bytes], as: Self.name + ".old", in: directory)
            warn(
                "\(path) is damaged or belongs to a former pool; it is kept as \(Self.name).old, and replaced"
            )
        }
        _ = try PlatformThread.start(name: "hf-copy", stackByteCount: 4 << 20) { [self] in
            var written: Written?
            while true { _ = waker.wait(until: BootClock().now() + writeNext(after: &written)) }
        }
    }

    private static func content(of bytes: [UInt8]) throws -> Content {
        let lines = bytes.split(separator: 0x0A)
        var content = try Content(jsonBytes: Array(lines.first ?? []))
        for (index, line) in lines.enumerated().dropFirst() {
            var next: Content
            do { next = try Content(jsonBytes: Array(line)) } catch  where index == lines.count - 1 {
                // Stop at a torn line: the power failed while it was written.
                break
            }
            let changes = ItemChanges(next.changes ?? [:], coding: LibraryCoding())
            next.copy.record = try PoolRecord(content.copy.record, after: changes)
            content = next
        }
        return content
    }

    private func write(_ copy: LocalCopy, after former: Written?) throws -> Written {
        let path = directory + "/" + Self.name
        var content = Content(hostIdentity: hostIdentity, copy: copy)
        guard let former, former.roomBytes > 0, SmallFile.exists(path) else {
            let bytes = try content.jsonBytes()
            try WholeFile.write([bytes], as: Self.name, in: directory)
            return (copy.record, max(bytes.count / 2, 64 << 10))
        }
        content.changes = try copy.record.changes(since: former.record, LibraryCoding())
        content.copy.record = PoolRecord(version: .zero, master: 0, masterNumber: 0)
        let line = try [0x0A] + content.jsonBytes()
        let file = try Descriptor.open(path, [.write, .append, .synced])
        try SmallFile.writeAll(line, to: file.number, path: path)
        // Charge a minimum for each line, because even a short line takes time at the next start.
        return (copy.record, former.roomBytes - max(line.count, copy.record.vms.count * 4))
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
    private func writeNext(after written: inout Written?) -> TimeSpan {
        let taken = state.withLock { state in
            state.isWriting = state.next != nil
            return state.next.take()
        }
        guard let taken else { return .seconds(3600) }
        var failure: String?
        do {
            written = try write(taken, after: written.take())
        } catch {
            failure = "this host cannot keep its copy of the pool record: \(error); repair that file system"
        }
        state.withLock { [failure] state in
            state.isWriting = false
            state.error = failure
            if failure != nil { state.next = state.next ?? taken }
        }
        return failure == nil ? .zero : .seconds(5)
    }
}
