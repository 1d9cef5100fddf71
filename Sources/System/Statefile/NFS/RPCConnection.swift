import CNFS
import Glibc
import LinuxPlatform
import PoolModel

/// One TCP connection to one service of the server, through libnfs.
///
/// The library's timeouts and reconnection are not used. A deadline ends every wait to the millisecond,
/// including the connect. A failed connection is destroyed, so no request is sent twice. The server may still
/// execute a request that was in flight, because closing with SO_LINGER 0 drops only unsent data.
@safe
struct RPCConnection: ~Copyable {
    /// How a wait ended.
    enum Wait: Equatable {
        /// Every call was answered.
        case answered
        /// The deadline came first.
        case timedOut
        /// The connection failed.
        case broken
    }

    private let context: OpaquePointer
    /// The calls in flight, and finished ones kept for reuse.
    ///
    /// The connection owns them, because destroying its context calls back into them.
    private var calls: [RPCCall] = []

    /// A wait slows down after this many wakes, to limit spinning; no real answer needs as many.
    private static let wakeLimit = 4096

    /// Creates an unconnected context; nil if memory runs out.
    init?(uid: UInt32?, gid: UInt32?) {
        guard let made = unsafe hf_nfs_new_context() else { return nil }
        // libnfs 6 writes with writev, which raises SIGPIPE on a connection that is gone.
        BrokenPipes.ignore()
        unsafe context = made
        if let uid { unsafe rpc_set_uid(made, Int32(bitPattern: uid)) }
        if let gid { unsafe rpc_set_gid(made, Int32(bitPattern: gid)) }
    }

    deinit {
        let number = unsafe rpc_get_fd(context)
        if number >= 0 {
            // Drops what the kernel has not sent yet, and tells the server at once.
            var none = linger(l_onoff: 1, l_linger: 0)
            _ = unsafe setsockopt(number, SOL_SOCKET, SO_LINGER, &none, socklen_t(MemoryLayout<linger>.size))
        }
        // Calls back every call that was not answered.
        unsafe rpc_destroy_context(context)
    }

    /// The socket's descriptor; negative if there is none.
    var socket: Int32 { unsafe rpc_get_fd(context) }

    /// The call object at `index`, which counts from 0 in each wait.
    mutating func call(_ index: Int) -> RPCCall {
        while calls.count <= index { calls.append(RPCCall()) }
        return calls[index]
    }

    /// Starts to connect to `server`, a numeric address, as call 0; false if that failed at once.
    ///
    /// The corresponding C function is `rpc_connect_async`.
    mutating func startConnecting(to server: String, port: UInt16) -> Bool {
        let call = call(0)
        unsafe call.reset()
        return unsafe rpc_connect_async(
            context,
            server,
            Int32(port),
            { _, status, data, context in unsafe RPCCall.finishConnecting(context, status, data) },
            call.context
        ) == 0
    }

    /// Queues a request: `body` calls the library's function and gives its result; 0 is success.
    borrowing func queue(_ body: (OpaquePointer) -> Int32) -> Bool { unsafe body(context) == 0 }

    /// The library's last error message.
    borrowing func lastError() -> String {
        guard let text = unsafe rpc_get_error(context), unsafe text.pointee != 0 else {
            // A request that the server denies has its reason only in the callback.
            for call in calls { if case .broken(let words) = call.end { return words } }
            return "no reason given"
        }
        return unsafe String(cString: text)
    }

    /// Waits until the first `count` calls have ended, at most until `deadline`.
    ///
    /// After any result but `.answered`, the caller must drop the connection at once.
    borrowing func wait(forFirst count: Int, until deadline: MonotonicInstant) -> Wait {
        let clock = BootClock()
        var next = 0
        var wakeCount = 0
        while true {
            while next < count, calls[next].end != .waiting {
                if case .broken = calls[next].end { return .broken }
                next += 1
            }
            if next == count { return .answered }
            let left = deadline - clock.now()
            guard left > .zero else { return .timedOut }
            wakeCount += 1
            // Do not spin on a descriptor that is always ready but never answers.
            if wakeCount > RPCConnection.wakeLimit { _ = poll(nil, 0, 1) }
            guard serve(forAtMost: left) else { return .broken }
        }
    }

    /// One turn: waits for the socket, lets the library read and write; false when the connection failed.
    private borrowing func serve(forAtMost span: TimeSpan) -> Bool {
        let events = unsafe rpc_which_events(context)
        // With no events requested, poll would report only HUP and ERR, repeatedly. Leave the socket out
        // then.
        var entry = pollfd(
            fd: events == 0 ? -1 : socket,
            events: Int16(truncatingIfNeeded: events),
            revents: 0
        )
        let milliseconds = min((span.nanoseconds + 999_999) / 1_000_000, 1_000)
        // One entry is passed and outlives the call. An interrupted wait counts as no events.
        let ready = unsafe poll(&entry, 1, Int32(milliseconds))
        guard ready > 0 else { return true }
        return unsafe rpc_service(context, Int32(entry.revents)) == 0
    }
}
