import CISCSI

/// One request in flight on a connection, and its outcome.
///
/// libiscsi keeps this object's address until it calls back. Destroying the context also calls back.
/// `ISCSIConnection` owns the call and destroys the context first, so the call outlives every use of its
/// address. One thread uses it.
final class ISCSICall {
    enum End: Equatable {
        case idle
        case waiting
        case good
        /// The unit answered with sense data.
        case check(SenseData)
        /// Another initiator has reserved the unit.
        case reserved
        /// The connection failed, or the target refused in another way.
        case broken
    }

    private(set) var end = End.idle
    /// The response to an inquiry or similar command; block reads go to their own buffer.
    private(set) var answer: [UInt8] = []
    private var keepsAnswer = false

    /// Whether a request is in flight.
    var isBusy: Bool { end == .waiting }
    /// Whether no request is in flight and no outcome is pending.
    var isIdle: Bool { end == .idle }

    /// Makes the call ready for a request.
    func begin(keepsAnswer: Bool = false) {
        end = .waiting
        self.keepsAnswer = keepsAnswer
        if keepsAnswer { answer = [] }
    }

    /// The request could not even be queued.
    func failToBegin() { end = .broken }

    /// Consumes the outcome, so that it is reported once.
    func consumeEnd() -> End {
        defer { if end != .waiting { end = .idle } }
        return end
    }

    /// The address that libiscsi gives back.
    var context: UnsafeMutableRawPointer { unsafe Unmanaged.passUnretained(self).toOpaque() }

    /// libiscsi's callback of connect and login.
    static func finishPlain(_ status: Int32, _ context: UnsafeMutableRawPointer?) {
        guard let context = unsafe context else { return }
        // `context` is the address of a call whose connection still exists (see above).
        let call = unsafe Unmanaged<ISCSICall>.fromOpaque(context).takeUnretainedValue()
        call.end = status == Int32(SCSI_STATUS_GOOD.rawValue) ? .good : .broken
    }

    /// libiscsi's callback of a SCSI command, whose task is freed here.
    static func finishTask(
        _ status: Int32,
        _ data: UnsafeMutableRawPointer?,
        _ context: UnsafeMutableRawPointer?
    ) {
        guard let context = unsafe context else { return }
        // As above; `data` is the command's task, which libiscsi does not use after this.
        let call = unsafe Unmanaged<ISCSICall>.fromOpaque(context).takeUnretainedValue()
        let task = unsafe data?.assumingMemoryBound(to: scsi_task.self)
        switch UInt32(bitPattern: status) {
        case SCSI_STATUS_GOOD.rawValue:
            if call.keepsAnswer, let task = unsafe task { unsafe call.keep(task.pointee.datain) }
            call.end = .good
        case SCSI_STATUS_CHECK_CONDITION.rawValue:
            call.end = unsafe .check(task.map { unsafe SenseData($0.pointee.sense) } ?? SenseData())
        case SCSI_STATUS_RESERVATION_CONFLICT.rawValue:
            call.end = .reserved
        default:
            call.end = .broken
        }
        if let task = unsafe task { unsafe scsi_free_scsi_task(task) }
    }

    private func keep(_ data: scsi_data) {
        guard let start = unsafe data.data, unsafe data.size > 0 else { return }
        // The task owns `size` bytes at `data` until it is freed, after this.
        answer = unsafe Array(UnsafeBufferPointer(start: start, count: Int(data.size)))
    }
}

/// Why a command failed: the SCSI sense key, additional sense code and qualifier.
struct SenseData: BitwiseCopyable, Hashable, Sendable {
    var key: UInt8 = 0
    var code: UInt8 = 0
    var qualifier: UInt8 = 0

    init(key: UInt8 = 0, code: UInt8 = 0, qualifier: UInt8 = 0) {
        self.key = key
        self.code = code
        self.qualifier = qualifier
    }

    init(_ sense: scsi_sense) {
        let pair = UInt16(truncatingIfNeeded: sense.ascq)
        self.init(
            key: UInt8(truncatingIfNeeded: sense.key.rawValue),
            code: UInt8(pair >> 8),
            qualifier: UInt8(pair & 0xFF)
        )
    }

    /// What the sense data means for the caller.
    enum Verdict: Equatable {
        /// Retry: the unit reported an earlier event and did not execute the command.
        case again
        /// Recreate and recheck the session, because the unit may have changed.
        case anew
        /// The unit does not support the request in this form.
        case unsupported
        /// This path leads to a port that does not serve the unit now.
        case path
        case noUnit
        case writeProtected
        /// The medium or the unit failed.
        case failed
    }

    /// The verdict; the codes are those of SPC and SBC.
    var verdict: Verdict {
        switch (key, code) {
        // UNIT ATTENTION: the unit was powered on or reset, and may have been replaced (seen with tgt). Or
        // its inquiry data, reported units or capacity have changed.
        case (6, 0x29): .anew
        case (6, 0x3F): .anew
        case (6, 0x2A) where qualifier == 0x09: .anew
        case (6, _): .again
        // ABORTED COMMAND: the unit did not execute it.
        case (0xB, _): .again
        // NOT READY: the port is in standby, unavailable or in transition (ALUA).
        case (2, 0x04) where (0x0A...0x0C).contains(qualifier): .path
        case (2, _): .failed
        case (5, 0x25): .noUnit
        case (5, 0x20), (5, 0x24), (5, 0x26): .unsupported
        case (7, _): .writeProtected
        default: .failed
        }
    }
}

extension SenseData: CustomStringConvertible {
    /// The notation of sense code tables: `sense key 6h, code 29h/0h`.
    var description: String {
        func hex(_ byte: UInt8) -> String { String(byte, radix: 16, uppercase: true) + "h" }
        return "sense key \(hex(key)), code \(hex(code))/\(hex(qualifier))"
    }
}
