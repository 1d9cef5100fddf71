import CNFS
import LinuxPlatform
package import PoolModel

/// A mounted directory on an NFS server.
///
/// One thread uses it. Every call blocks at most until its deadline. Any answer from the server, even an
/// error, leaves the session usable. A timeout or connection failure destroys the connection, and every later
/// call throws `closed`. Nothing is sent twice and nothing is cached.
package struct NFSSession: ~Copyable {
    package let address: NFSAddress
    let root: NFSFileHandle
    let readLimit: Int
    let writeLimit: Int
    /// The time that each request has, even beyond the deadline of its call.
    private let requestTimeout: TimeSpan
    private var connection: RPCConnection?
    /// How many requests were sent over the NFS connection.
    package private(set) var requestCount = 0

    /// Connects and mounts.
    package static func open(
        _ address: NFSAddress,
        deadline: MonotonicInstant
    ) throws(NFSError) -> NFSSession {
        var progress = NFSOpening.Progress()
        return try open(NFSOpening(address: address, deadline: deadline, requestTimeout: .zero), &progress)
    }

    static func open(_ opening: NFSOpening, _ progress: inout NFSOpening.Progress) throws(NFSError)
        -> NFSSession
    {
        NFSSession(opening, try opening.open(&progress))
    }

    private init(_ opening: NFSOpening, _ mounted: consuming NFSOpening.Mounted) {
        address = opening.address
        requestTimeout = opening.requestTimeout
        root = mounted.root
        readLimit = mounted.readLimit
        writeLimit = mounted.writeLimit
        connection = consume mounted.connection
        // The opening has sent one request, FSINFO.
        requestCount = 1
    }

    package var isOpen: Bool { connection != nil }

    /// The error for a name that has just vanished.
    func gone(_ name: String) -> NFSError { .refused(address, .lookingUp(name), .noSuchName) }

    package mutating func close() { connection = nil }

    /// Replaces a broken connection that had no change in flight.
    mutating func reconnect(deadline: MonotonicInstant) throws(NFSError) {
        var progress = NFSOpening.Progress()
        let mounted = try NFSOpening(address: address, deadline: deadline, requestTimeout: requestTimeout)
            .open(&progress)
        guard mounted.root == root else { throw .closed(address) }
        connection = consume mounted.connection
    }

    /// Resets and returns the call object at `index` for the next batch.
    mutating func call(
        _ index: Int,
        destination: UnsafeMutableRawPointer? = nil,
        capacity: Int = 0
    ) throws(NFSError) -> RPCCall {
        guard let call = connection?.call(index) else { throw .closed(address) }
        unsafe call.reset(destination: destination, capacity: capacity)
        return call
    }

    /// Queues one request of a batch.
    mutating func queue(_ step: NFSStep, _ body: (OpaquePointer) -> Int32) throws(NFSError) {
        requestCount += 1
        guard let isQueued = unsafe connection?.queue(body) else { throw .closed(address) }
        guard isQueued else {
            let words = connection?.lastError() ?? ""
            connection = nil
            throw .disconnected(address, step, words: words)
        }
    }

    /// Waits for the first `count` calls of a batch, and ends the session if any is unanswered.
    mutating func finish(
        _ count: Int,
        _ step: NFSStep,
        until deadline: MonotonicInstant
    ) throws(NFSError) {
        let start = BootClock().now()
        let deadline = max(deadline, start + requestTimeout)
        guard let wait = connection?.wait(forFirst: count, until: deadline) else { throw .closed(address) }
        switch wait {
        case .answered:
            return
        case .timedOut:
            connection = nil
            throw .timedOut(address, step, after: max(deadline - start, .zero))
        case .broken:
            let words = connection?.lastError() ?? ""
            connection = nil
            throw .disconnected(address, step, words: words)
        }
    }

    /// The status of an answered call in the last batch.
    mutating func status(_ index: Int) throws(NFSError) -> NFSStatus {
        guard let end = connection?.call(index).end, case .answered(let status) = end else {
            throw .closed(address)
        }
        return status
    }

    /// The call at `index`, which must have been answered with success.
    mutating func succeeded(_ index: Int, _ step: NFSStep) throws(NFSError) -> RPCCall {
        let status = try status(index)
        guard status == .ok else { throw .refused(address, step, status) }
        guard let call = connection?.call(index) else { throw .closed(address) }
        return call
    }
}
