import CLinux
package import PoolModel

/// A nonblocking Unix stream socket that is closed with its owner.
package final class UnixStream: Sendable {
    /// The longest path that a Unix socket's address holds.
    package static let pathLimitBytes = 107

    let descriptor: Int32

    init(owning descriptor: Int32) { self.descriptor = descriptor }

    deinit { _ = ls_close(descriptor) }

    /// Connects to the server at `path`; a server whose queue is full makes it fail at once.
    package static func connect(to path: String) throws(LocalError) -> UnixStream {
        // The path is read as a C string that lives during the call.
        let descriptor = unsafe ls_connect(path)
        guard descriptor >= 0 else { throw LocalError("connect", result: descriptor) }
        return UnixStream(owning: descriptor)
    }

    /// Reads the available bytes; nil if there are none yet, empty at the end of the stream.
    package func read() throws(LocalError) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: 16384)
        let count = unsafe buffer.withUnsafeMutableBytes { room in
            // At most `count` bytes are written into the array.
            unsafe ls_receive(descriptor, room.baseAddress, room.count)
        }
        if count >= 0 { return Array(buffer[0..<count]) }
        let error = LocalError("recv", result: count)
        if error.wouldWait { return nil }
        throw error
    }

    /// Writes as much of `bytes` as fits, starting at `offset`, and returns the count.
    package func write(_ bytes: [UInt8], from offset: Int = 0) throws(LocalError) -> Int {
        precondition(offset <= bytes.count, "a write begins within its bytes")
        guard offset < bytes.count else { return 0 }
        let count = unsafe bytes.withUnsafeBytes { room in
            // The rest of the array, which is not empty, is read.
            unsafe ls_send(descriptor, room.baseAddress, offset, room.count - offset)
        }
        if count >= 0 { return count }
        let error = LocalError("send", result: count)
        if error.wouldWait { return 0 }
        throw error
    }

    /// Writes all of `bytes`; false if the deadline passed first.
    package func send(_ bytes: [UInt8], until deadline: MonotonicInstant) throws(LocalError) -> Bool {
        var offset = try write(bytes)
        while offset < bytes.count, BootClock().now() < deadline {
            wait(forWriting: true, milliseconds: 100)
            offset += try write(bytes, from: offset)
        }
        return offset == bytes.count
    }

    /// Reads until `isWhole` accepts the bytes; nil if the stream ended or the deadline passed first.
    package func receive(until deadline: MonotonicInstant, isWhole: ([UInt8]) -> Bool) throws(LocalError)
        -> [UInt8]?
    {
        var bytes: [UInt8] = []
        while !isWhole(bytes) {
            if let more = try read() {
                guard !more.isEmpty else { return nil }
                bytes += more
            } else {
                guard BootClock().now() < deadline else { return nil }
                wait(forWriting: false, milliseconds: 100)
            }
        }
        return bytes
    }

    /// Process and user id of the other side, as the kernel recorded them when it connected.
    package func peer() throws(LocalError) -> (process: Int32, user: UInt32) {
        var found = ls_credentials()
        // Fills in the structure.
        let result = unsafe ls_peer(descriptor, &found)
        guard result == 0 else { throw LocalError("getsockopt(SO_PEERCRED)", result: result) }
        return (found.process, found.user)
    }

    /// Waits until the stream is readable or writable, or until the timeout.
    package func wait(forWriting: Bool, milliseconds: Int) {
        var list = [StreamWait(self, forWriting: forWriting)]
        StreamWait.wait(&list, milliseconds: milliseconds)
    }
}

/// A Unix stream socket that callers connect to.
package final class UnixListener: Sendable {
    let descriptor: Int32
    /// Whether a group may also connect.
    package let isShared: Bool

    /// Listens at `path`; only the owner and the members of `group`, if it exists, may connect.
    package init(at path: String, sharedWith group: String? = nil) throws(LocalError) {
        // As in `connect`.
        descriptor = unsafe ls_listen(path, 1024, 0o600)
        guard descriptor >= 0 else { throw LocalError("bind", result: descriptor) }
        isShared = if let group { unsafe ls_share(path, group) == 0 } else { false }
    }

    deinit { _ = ls_close(descriptor) }

    /// Accepts a pending connection, if any.
    package func accept() throws(LocalError) -> UnixStream? {
        let accepted = ls_accept(descriptor)
        if accepted >= 0 { return UnixStream(owning: accepted) }
        let error = LocalError("accept", result: accepted)
        if error.wouldWait { return nil }
        throw error
    }

    /// Removes a stale socket file, and returns whether there was one.
    @discardableResult
    package static func removeFile(_ path: String) -> Bool {
        // As in `connect`.
        unsafe hf_unlink(path) == 0
    }
}

/// One thing that a serving thread waits for.
package struct StreamWait: Sendable {
    private let descriptor: Int32
    private let forWriting: Bool
    /// Set by `wait` when the descriptor is ready or the peer has gone.
    package private(set) var isReady = false

    /// Waits for a stream.
    package init(_ stream: UnixStream, forWriting: Bool) {
        descriptor = stream.descriptor
        self.forWriting = forWriting
    }

    /// Waits for a connection; nil waits for nothing.
    package init(_ listener: UnixListener?) {
        descriptor = listener?.descriptor ?? -1
        forWriting = false
    }

    /// Waits for a wake.
    package init(_ waker: StreamWaker) {
        descriptor = waker.readEnd
        forWriting = false
    }

    /// The maximum number of descriptors per call.
    package static let limit = 64

    /// Waits until an entry of `list` (at most 64) is ready, or until the timeout.
    package static func wait(_ list: inout [StreamWait], milliseconds: Int) {
        precondition(list.count <= limit, "one call waits for at most 64 descriptors")
        var waiting = list.map { ls_waiting(fd: $0.descriptor, for_writing: $0.forWriting, is_ready: false) }
        let count = Int32(waiting.count)
        // Reads and writes the array's own elements.
        let ready = unsafe ls_wait(&waiting, count, Int32(clamping: milliseconds))
        for index in list.indices { list[index].isReady = ready > 0 && waiting[index].is_ready }
    }
}

/// Wakes a thread that waits for streams.
package final class StreamWaker: Sendable {
    let readEnd: Int32
    private let writeEnd: Int32

    package init() throws(LocalError) {
        var ends: [Int32] = [-1, -1]
        // Fills in the two elements.
        let result = unsafe ls_wake_pipe(&ends)
        guard result == 0 else { throw LocalError("pipe2", result: result) }
        (readEnd, writeEnd) = (ends[0], ends[1])
    }

    deinit {
        _ = ls_close(readEnd)
        _ = ls_close(writeEnd)
    }

    /// Ends the current wait, or else the next one; any thread may call this.
    package func wake() { ls_wake(writeEnd) }

    /// Consumes pending wakes; the waiting thread calls this.
    package func drain() { ls_drain(readEnd) }
}
