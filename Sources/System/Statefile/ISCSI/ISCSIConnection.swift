import CISCSI
import Glibc
import LinuxPlatform

/// One TCP connection and session with a target, through libiscsi's asynchronous calls.
///
/// The library's timeouts are not used: they count whole seconds, fire up to a second early and do not cover
/// connecting. Nor is its reconnection, which spins and resends writes. The caller holds the deadline
/// instead. A connection that fails or leaves a request unanswered is destroyed, so no buffer is touched
/// after the call that lent it.
///
/// Safety: `context` and `vector` are made in `init`, never changed, and freed once, in `deinit`.
@safe
struct ISCSIConnection: ~Copyable {
    private let context: OpaquePointer
    /// The one element that tells libiscsi where the bytes of a read or write are.
    private let vector: UnsafeMutablePointer<scsi_iovec>
    /// The request that the caller waits for.
    let call = ISCSICall()
    /// The request that checks the path's health.
    let probe = ISCSICall()

    /// How long the kernel may keep an orphaned socket, in ms.
    private static let userTimeout: Int32 = 10_000

    /// The peer will send no more: POLLRDHUP of poll(2), which the Glibc module lacks.
    private static let peerClosed: Int32 = 0x2000

    /// Creates an unconnected session; nil if memory runs out.
    init?(_ login: ISCSILogin, target: String, session: ISCSISessionID) {
        guard let made = unsafe iscsi_create_context(login.initiatorName) else { return nil }
        unsafe context = made
        unsafe vector = UnsafeMutablePointer.allocate(capacity: 1)
        unsafe vector.initialize(to: scsi_iovec())
        unsafe iscsi_set_noautoreconnect(made, 1)
        unsafe iscsi_set_timeout(made, 0)
        unsafe iscsi_set_tcp_user_timeout(made, ISCSIConnection.userTimeout)
        _ = unsafe iscsi_set_targetname(made, target)
        _ = unsafe iscsi_set_session_type(made, ISCSI_SESSION_NORMAL)
        _ = unsafe iscsi_set_isid_random(made, session.random, UInt32(session.qualifier))
        // Always set a secret, or the library skips the security stage. A target that needs no secret says so
        // in that stage. tgt ends a former session of the same name only there: with 1.0.85 both sessions
        // survived, and a late write of the former one landed.
        let user = login.secrets?.user ?? "holdfast"
        _ = unsafe iscsi_set_initiator_username_pwd(made, user, login.secrets?.secret ?? "no secret is set")
        if let pair = login.secrets?.target {
            _ = unsafe iscsi_set_target_username_pwd(made, pair.user, pair.secret)
        }
    }

    deinit {
        // This calls back the requests in flight, whose objects still exist. The socket does not linger, so
        // closing drops unsent data.
        _ = unsafe iscsi_destroy_context(context)
        unsafe vector.deinitialize(count: 1)
        unsafe vector.deallocate()
    }

    /// The library's last error message.
    borrowing func lastError() -> String {
        guard let text = unsafe iscsi_get_error(context) else { return "no reason given" }
        let words = unsafe String(cString: text)
        if words.isEmpty { return "no reason given" }
        // The library reports this when the peer has closed and reconnection is off.
        return words.contains("reconnect right now") ? "the target closed it" : words
    }

    /// The address to which the portal redirects logins, if any.
    borrowing func redirection() -> String? {
        guard let text = unsafe iscsi_get_target_address(context) else { return nil }
        let place = unsafe String(cString: text)
        return place.isEmpty ? nil : place
    }

    // MARK: waiting

    /// What to poll for; a descriptor of -1 where there is nothing to wait for, so that HUP does not spin.
    borrowing func pollEntry() -> pollfd {
        let events = unsafe iscsi_which_events(context)
        let isIdle = events == 0
        return pollfd(
            fd: isIdle ? -1 : unsafe iscsi_get_fd(context),
            events: Int16(truncatingIfNeeded: events) | Int16(ISCSIConnection.peerClosed),
            revents: 0
        )
    }

    /// Lets the library read and write; false when the connection failed.
    borrowing func serve(_ revents: Int16) -> Bool {
        let bits = Int32(revents)
        // A closed socket stays readable forever, and the library reports nothing when reconnection is off.
        let isGone = bits & (ISCSIConnection.peerClosed | POLLHUP | POLLERR | POLLNVAL) != 0
        let result = unsafe iscsi_service(context, bits & (POLLIN | POLLOUT | POLLHUP | POLLERR))
        return result == 0 && !isGone
    }

    // MARK: requests

    /// Starts connecting to the portal.
    ///
    /// The corresponding C function is `iscsi_connect_async`, which needs no DNS for a numeric address.
    borrowing func startConnecting(to portal: SocketAddress) {
        call.begin()
        let result = unsafe iscsi_connect_async(
            context,
            "\(portal)",
            { _, status, _, context in unsafe ISCSICall.finishPlain(status, context) },
            call.context
        )
        guard result == 0 else { return call.failToBegin() }
        // Make every close drop unsent data, including the kernel's close after the process is killed.
        var none = linger(l_onoff: 1, l_linger: 0)
        let number = unsafe iscsi_get_fd(context)
        _ = unsafe setsockopt(number, SOL_SOCKET, SO_LINGER, &none, socklen_t(MemoryLayout<linger>.size))
    }

    /// Starts the login.
    ///
    /// The corresponding C function is `iscsi_login_async`.
    borrowing func startLogin() {
        call.begin()
        let result = unsafe iscsi_login_async(
            context,
            { _, status, _, context in unsafe ISCSICall.finishPlain(status, context) },
            call.context
        )
        if result != 0 { call.failToBegin() }
    }

    /// Queues a SCSI command of `call`: `start` calls the library's function for it.
    private borrowing func queue(
        _ call: ISCSICall,
        keepsAnswer: Bool = false,
        _ start: (OpaquePointer, iscsi_command_cb, UnsafeMutableRawPointer) -> UnsafeMutablePointer<
            scsi_task
        >?
    ) {
        call.begin(keepsAnswer: keepsAnswer)
        let task = unsafe start(
            context,
            { _, status, data, context in unsafe ISCSICall.finishTask(status, data, context) },
            call.context
        )
        if unsafe task == nil { call.failToBegin() }
    }

    /// Sends TEST UNIT READY, using either `call` or `probe`.
    ///
    /// The corresponding C function is `iscsi_testunitready_task`.
    borrowing func startTest(lun: Int32, _ call: ISCSICall) {
        unsafe queue(call) { unsafe iscsi_testunitready_task($0, lun, $1, $2) }
    }

    /// Sends INQUIRY; a nil `page` requests the standard data.
    ///
    /// The corresponding C function is `iscsi_inquiry_task`.
    borrowing func startInquiry(lun: Int32, page: Int32?) {
        unsafe queue(call, keepsAnswer: true) {
            unsafe iscsi_inquiry_task($0, lun, page == nil ? 0 : 1, page ?? 0, 255, $1, $2)
        }
    }

    /// Asks for the size.
    ///
    /// The corresponding C function is `iscsi_readcapacity16_task`.
    borrowing func startCapacity(lun: Int32) {
        unsafe queue(call, keepsAnswer: true) { unsafe iscsi_readcapacity16_task($0, lun, $1, $2) }
    }

    /// Requests the caching page, whose header shows FUA support and write protection.
    ///
    /// The corresponding C function is `iscsi_modesense6_task`.
    borrowing func startModes(lun: Int32) {
        unsafe queue(call, keepsAnswer: true) {
            unsafe iscsi_modesense6_task($0, lun, 1, 0, 0x08, 0, 255, $1, $2)
        }
    }

    /// Reads blocks to `start`, which must stay valid until the call has ended or this connection is gone.
    ///
    /// The corresponding C function is `iscsi_read16_iov_task`.
    borrowing func startRead(_ extent: BlockExtent, into start: UnsafeMutableRawPointer) {
        unsafe vector.pointee = scsi_iovec(iov_base: start, iov_len: Int(extent.byteCount))
        unsafe queue(call) { [vector] in
            unsafe iscsi_read16_iov_task(
                $0,
                extent.lun,
                extent.block,
                extent.byteCount,
                extent.blockBytes,
                0,
                0,
                0,
                0,
                0,
                $1,
                $2,
                vector,
                1
            )
        }
    }

    /// Writes blocks from `start`, which stays valid as above; with FUA, or to a cache that is flushed after.
    ///
    /// The corresponding C function is `iscsi_write16_iov_task`.
    borrowing func startWrite(_ extent: BlockExtent, from start: UnsafeMutableRawPointer, fua: Bool) {
        unsafe vector.pointee = scsi_iovec(iov_base: start, iov_len: Int(extent.byteCount))
        unsafe queue(call) { [vector] in
            unsafe iscsi_write16_iov_task(
                $0,
                extent.lun,
                extent.block,
                nil,
                extent.byteCount,
                extent.blockBytes,
                0,
                0,
                fua ? 1 : 0,
                0,
                0,
                $1,
                $2,
                vector,
                1
            )
        }
    }

    /// Forces blocks from the unit's cache to its medium.
    ///
    /// The corresponding C function is `iscsi_synchronizecache16_task`.
    borrowing func startFlush(_ extent: BlockExtent) {
        let count = extent.byteCount / UInt32(extent.blockBytes)
        unsafe queue(call) {
            unsafe iscsi_synchronizecache16_task($0, extent.lun, extent.block, count, 0, 0, $1, $2)
        }
    }
}

/// Blocks of a logical unit.
struct BlockExtent: BitwiseCopyable {
    let lun: Int32
    let block: UInt64
    let byteCount: UInt32
    let blockBytes: Int32
}
