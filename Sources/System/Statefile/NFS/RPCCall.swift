import CNFS

/// The file attributes that accompany a server's answer.
struct NFSAttributes: BitwiseCopyable {
    /// The kind, `ftype3`: 1 a regular file, 2 a directory.
    var kind: UInt32 = 0
    /// The number of links; 0 if the file was removed but its handle still works.
    var linkCount: UInt32 = 0
    /// The size in bytes.
    var byteCount: UInt64 = 0

    var isRegular: Bool { kind == NF3REG.rawValue }
    var isDirectory: Bool { kind == NF3DIR.rawValue }

    init?(_ found: post_op_attr) {
        guard found.attributes_follow != 0 else { return nil }
        unsafe self.init(found.post_op_attr_u.attributes)
    }

    init(_ found: fattr3) {
        kind = found.type.rawValue
        linkCount = found.nlink
        byteCount = found.size
    }
}

/// One request in flight, and its answer.
///
/// libnfs keeps this object's address until it calls back. Destroying the connection also calls back.
/// `RPCConnection` owns the call and destroys the library's context first, so the call outlives every use of
/// its address. One thread uses it.
@safe
final class RPCCall {
    enum End: Equatable {
        case waiting
        case answered(NFSStatus)
        /// The connection failed or was abandoned; the value is the reason.
        case broken(String)
    }

    private(set) var end = End.waiting
    /// The handle that the answer gave.
    var handle: NFSFileHandle?
    /// The attributes that the answer gave.
    var attributes: NFSAttributes?
    /// How many bytes were read or written.
    var byteCount = 0
    /// Whether a write is on the medium.
    var isStable = false
    /// The maximum read and write sizes, from FSINFO.
    var limits: (read: Int, write: Int) = (0, 0)
    /// The port that the portmapper returned.
    var port: UInt32 = 0
    /// The rights that ACCESS granted.
    var rights: UInt32 = 0
    /// One page of a directory.
    var page = NFSDirectoryPage()
    /// Where a read goes; nil if nothing is read.
    private var destination: UnsafeMutableRawPointer?
    private var capacity = 0

    /// Makes the call ready for the next request.
    func reset(destination: UnsafeMutableRawPointer? = nil, capacity: Int = 0) {
        end = .waiting
        handle = nil
        attributes = nil
        byteCount = 0
        isStable = false
        unsafe self.destination = unsafe destination
        self.capacity = capacity
    }

    /// The address that libnfs gives back.
    var context: UnsafeMutableRawPointer { unsafe Unmanaged.passUnretained(self).toOpaque() }

    /// The library's callback for every request: `take` gets the decoded answer.
    ///
    /// `Answer` must be the C type that libnfs decodes for the request. Only the caller can guarantee that
    /// `data` points to that type.
    static func finish<Answer>(
        _ context: UnsafeMutableRawPointer?,
        _ status: Int32,
        _ data: UnsafeMutableRawPointer?,
        _ take: (RPCCall, UnsafePointer<Answer>) -> NFSStatus
    ) {
        guard let context = unsafe context else { return }
        let call = unsafe Unmanaged<RPCCall>.fromOpaque(context).takeUnretainedValue()
        guard status == RPC_STATUS_SUCCESS, let data = unsafe data else {
            call.end = .broken(unsafe words(status, data))
            return
        }
        call.end = unsafe .answered(take(call, UnsafePointer(data.assumingMemoryBound(to: Answer.self))))
    }

    /// The callback of a connection attempt, whose success has no data.
    static func finishConnecting(
        _ context: UnsafeMutableRawPointer?,
        _ status: Int32,
        _ data: UnsafeMutableRawPointer?
    ) {
        guard let context = unsafe context else { return }
        let call = unsafe Unmanaged<RPCCall>.fromOpaque(context).takeUnretainedValue()
        call.end = status == RPC_STATUS_SUCCESS ? .answered(.ok) : .broken(unsafe words(status, data))
    }

    /// Puts the bytes read into the destination.
    func deliver(_ answer: inout READ3resok) {
        guard let destination = unsafe destination else { return }
        // The answer's data is valid during the callback, and the destination has `capacity`.
        byteCount = unsafe hf_nfs_take_read(&answer, destination, capacity)
    }

    private static func words(_ status: Int32, _ data: UnsafeMutableRawPointer?) -> String {
        // On an error, and only then, libnfs passes a text that ends with 0.
        guard status == RPC_STATUS_ERROR, let text = unsafe data else {
            return status == RPC_STATUS_TIMEOUT ? "timed out" : "given up"
        }
        return unsafe String(cString: text.assumingMemoryBound(to: CChar.self))
    }
}

/// One page of a directory, as READDIR gives it.
struct NFSDirectoryPage {
    var names: [String] = []
    var cookie: UInt64 = 0
    var verifier: UInt64 = 0
    var isLast = false
}
