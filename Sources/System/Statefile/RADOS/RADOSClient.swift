import ByteFormat
import CLinux
import CephAccess
import Glibc
import LinuxPlatform
import PoolModel

/// One `holdfast-ceph` process, which is one client of Ceph; it is killed with this object.
///
/// A request that misses its deadline stays open, and no other is sent before its answer has come. So the
/// writes of one client never overtake each other. Requests that succeed do not allocate.
final class RADOSClient {
    private let process: ChildProcess
    private let socket: Descriptor
    private let data: Descriptor
    private let clock = BootClock()
    /// The request that has no answer yet.
    private(set) var pending: (verb: ObjectRequest.Verb?, since: MonotonicInstant)?
    /// Whether only a new client can get further.
    private(set) var isSpent = false

    /// A client that is silent for longer is replaced; Ceph needs up to 31 s to do without an OSD.
    private static let silenceLimit = TimeSpan.seconds(45)

    init(_ address: RADOSAddress, writer: String?) throws(CephError) {
        let path = try CephProgram.path()
        let memory = hf_memory_file(UInt64(ObjectRequest.objectBytes))
        var ends: [Int32] = [-1, -1]
        let type = Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue)
        // The call fills in the two elements.
        guard memory >= 0, unsafe socketpair(AF_UNIX, type, 0, &ends) == 0 else {
            if memory >= 0 { _ = hf_close(memory) }
            throw CephError(.failed, "holdfast-ceph cannot be started: no file descriptor or memory is left")
        }
        defer { _ = hf_close(ends[1]) }
        let (ownEnd, otherEnd) = (ends[0], ends[1])
        let socket = Descriptor(owning: ownEnd)
        let data = Descriptor(owning: memory)
        let arguments = [
            ObjectRequest.service, address.user, address.configuration, address.pool, address.namespace,
            address.name, writer ?? "",
        ]
        process = try RADOSClient.start(path, arguments, socket: otherEnd, data: memory)
        self.socket = socket
        self.data = data
    }

    private static func start(_ path: String, _ arguments: [String], socket: Int32, data: Int32)
        throws(CephError) -> ChildProcess
    {
        do throws(SystemError) {
            // What an abort prints goes to the parent's journal.
            return try .start(
                path,
                arguments,
                environment: SocketMark.environment,
                input: socket,
                errors: 2,
                extras: [data]
            )
        } catch {
            throw CephError(.failed, "\(error); install the package holdfast-ceph again")
        }
    }

    deinit {
        process.signal(SIGKILL)
        _ = process.ending(deadline: clock.now() + .seconds(1))
    }

    /// Waits for the answer to a request that was given up; throws if that leaves the client unusable.
    func catchUp(until deadline: MonotonicInstant) throws(CephError) {
        guard pending != nil else { return }
        do throws(CephError) { _ = try answer(until: deadline) } catch {
            if pending != nil || isSpent { throw error }
        }
    }

    @discardableResult
    func ask(_ request: ObjectRequest, until deadline: MonotonicInstant) throws(CephError) -> Int {
        try catchUp(until: deadline)
        var packet = request
        let size = MemoryLayout<ObjectRequest>.size
        // The call reads the variable up to its own size.
        guard unsafe send(socket.number, &packet, size, Int32(MSG_NOSIGNAL | MSG_DONTWAIT)) == size else {
            throw ended()
        }
        pending = (request.verb, clock.now())
        return try answer(until: deadline)
    }

    private func answer(until deadline: MonotonicInstant) throws(CephError) -> Int {
        guard let (verb, since) = pending else { preconditionFailure("an answer follows a request") }
        let left = Int32(clamping: max(0, (deadline - clock.now()).inMilliseconds + 1))
        guard hf_poll(socket.number, true, false, left) > 0 else {
            isSpent = clock.now() - since > RADOSClient.silenceLimit
            throw .timeout
        }
        var answer = ObjectAnswer()
        let size = MemoryLayout<ObjectAnswer>.size
        // The call fills the variable, which holds only integers, up to its own size.
        guard unsafe recv(socket.number, &answer, size, Int32(MSG_DONTWAIT)) == size else { throw ended() }
        pending = nil
        guard answer.errorKind != 0 else { return answer.value }
        let kind = CephError.Kind(rawValue: answer.errorKind) ?? .failed
        // Replace the client after these errors: it would keep its first capabilities, its pool and its entry
        // in the blocklist.
        isSpent =
            verb == .open || verb == .create || kind == .blocklisted
            || kind == .forbidden && verb != .takeOver
        let text = (try? data.read(min(max(answer.value, 1), 4096), at: 0, path: "")) ?? []
        throw CephError(kind, code: answer.errorCode, String(decoding: text, as: UTF8.self))
    }

    private func ended() -> CephError {
        isSpent = true
        return CephError(
            .failed,
            "holdfast-ceph has ended; if that happens again, see the journal for its reason"
        )
    }

    /// Hands over the data for the next write.
    func put(_ part: Range<Int>, of buffer: borrowing AlignedBuffer) throws(CephError) {
        precondition(pending == nil, "the data of an open request stays as it is")
        precondition(part.upperBound <= buffer.byteCount, "a write lies inside its buffer")
        // The part lies inside the buffer.
        let count = unsafe hf_pwrite(data.number, buffer.baseAddress + part.lowerBound, part.count, 0)
        guard count == part.count else { throw CephError(.failed, "no memory is left for a write") }
    }

    /// Fetches the data of the last read.
    func fetch(_ part: Range<Int>, into buffer: inout AlignedBuffer) throws(CephError) {
        precondition(part.upperBound <= buffer.byteCount, "a read lies inside its buffer")
        // The part lies inside the buffer.
        let count = unsafe hf_pread(data.number, buffer.baseAddress + part.lowerBound, part.count, 0)
        guard count == part.count else { throw CephError(.failed, "no memory is left for a read") }
    }
}
