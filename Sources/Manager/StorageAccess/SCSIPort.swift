/// Sends SCSI commands to one logical unit, always over the same connection.
package protocol SCSIPort: AnyObject {
    /// Sends `command` with `data`, and accepts up to `replyLimit` bytes. Blocks.
    func send(_ command: [UInt8], data: [UInt8], replyLimit: Int) throws(FencingError) -> SCSIAnswer
}

/// How a unit answered a command.
package enum SCSIAnswer: Equatable, Sendable {
    case good([UInt8])
    /// RESERVATION CONFLICT.
    case conflict
    /// CHECK CONDITION, with the sense key and the additional sense code.
    case check(key: UInt8, code: UInt8)

    /// Reads sense data in the fixed or the descriptor format.
    package init(sense: [UInt8]) {
        let bytes = sense + [UInt8](repeating: 0, count: 14)
        let isFixed = bytes[0] & 0x7E == 0x70
        self = .check(key: bytes[isFixed ? 2 : 1] & 0x0F, code: bytes[isFixed ? 12 : 2])
    }
}
