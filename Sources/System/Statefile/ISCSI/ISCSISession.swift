import Glibc
import LinuxPlatform
import PoolModel

/// A session of its own with a logical unit, for single commands of a tool.
///
/// Every call blocks.
package final class ISCSISession {
    package enum Answer {
        case good([UInt8])
        case conflict
        case check(key: UInt8, code: UInt8)
    }

    /// What went wrong, in words.
    package struct Failure: Error { package let text: String }

    private var connection: ISCSIConnection?
    private let lun: Int32
    private let polls = PollSet(count: 1)
    private let clock = BootClock()

    private static let timeout = TimeSpan.seconds(10)

    /// Logs in at the first portal.
    package init(_ address: ISCSIAddress, _ login: ISCSILogin) throws(Failure) {
        BrokenPipes.ignore()
        lun = Int32(address.lun)
        let portal = address.portals[0]
        connection = ISCSIConnection(login, target: address.target, session: login.sessionID(portal: portal))
        connection?.startConnecting(to: portal)
        _ = try finish("the connection to \(portal)")
        connection?.startLogin()
        _ = try finish("the login as \(login.initiatorName)")
    }

    /// Sends a command with `data`, or else accepts up to `replyLimit` bytes.
    package func ask(_ command: [UInt8], data: [UInt8], replyLimit: Int) throws(Failure) -> Answer {
        connection?.startCommand(lun: lun, command, data: data, replyLimit: replyLimit)
        return try finish("a command")
    }

    private func finish(_ what: String) throws(Failure) -> Answer {
        let deadline = clock.now() + ISCSISession.timeout
        var isWell = true
        polls.expectNews()
        while isWell, connection?.call.isBusy == true, clock.now() < deadline,
            let entry = connection?.pollEntry()
        {
            polls[0] = entry
            polls.wait(until: deadline)
            isWell = connection?.serve(polls[0].revents) == true
        }
        switch connection?.call.takeEnd() {
        case .good: return .good(connection?.call.answer ?? [])
        case .reserved: return .conflict
        case .check(let sense): return .check(key: sense.key, code: sense.code)
        case .waiting where isWell:
            connection = nil
            throw Failure(text: "\(what) got no answer within \(ISCSISession.timeout)")
        case .waiting, .broken, .idle, nil:
            defer { connection = nil }
            throw Failure(text: "\(what) failed (\(connection?.lastWords() ?? "the session has ended"))")
        }
    }
}
