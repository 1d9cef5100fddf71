import Control
import Foundation
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import Testing

@testable import Config

@Suite("The pool configuration on a statefile")
final class PoolDirectoryTests {
    private let source = StatefileSource(path: NSTemporaryDirectory() + "pool-\(UUID().uuidString)")
    private let host: SealingKey
    private let token: SealingKey
    private var pool: PoolConfiguration
    private let keys: LiveValue<KeySet>

    init() throws {
        (host, token) = (try #require(SealingKey(token: "host")), try #require(SealingKey(token: "token")))
        let founder = PoolHost(row: 0, name: "lab1", publicKey: HexDigits.text(host.publicKey), machine: 1)
        let key = HexDigits.text(HexDigits.randomKey())
        pool = PoolConfiguration(
            id: 5,
            settings: PoolSettings(networks: []),
            hostCapacity: 4,
            founder: founder,
            key: key
        )
        pool.tokens = [JoinToken(publicKey: HexDigits.text(token.publicKey), expiresAt: .max, limit: nil)]
        keys = LiveValue(try #require(KeySet(pool.keys)))
        var plan = StatefilePlan(hostNames: ["", "", "", ""], timing: .standard)
        (plan.hasConfiguration, plan.firstView) = (true, .first(configuration: 5, vacant: pool.vacant))
        var device = try source.device(for: StatefileUse(.exclusive, .tool, createByteCount: 3 << 20))
        var authenticator = HMACAuthenticator(following: keys)
        _ = try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
    }

    deinit { try? FileManager.default.removeItem(atPath: "\(source)") }

    private func opened(_ fetched: Fetched) -> PoolConfiguration? {
        if case .found(let found) = fetched { found } else { nil }
    }

    private func isMember(_ key: String) -> Bool { key == HexDigits.text(host.publicKey) }

    @Test("a token opens a decided configuration until it is revoked, and the key is never readable")
    func tokens() throws {
        let (member, stranger) = (
            try PoolDirectory(source, .readWrite, keys: keys), try PoolDirectory(source, .read, keys: nil)
        )
        for isDecided in [true, false] {
            try member.publish(pool, row: 0, isDecided: isDecided, signer: HostKeys(host))
        }
        #expect(opened(stranger.fetch(row: 0, isDecided: true, with: [token], signedBy: isMember)) == pool)
        #expect(opened(member.fetch(row: 0, isDecided: false, with: [token], signedBy: isMember)) == nil)
        #expect(opened(member.fetch(row: 0, isDecided: false, with: [host], signedBy: isMember)) == pool)
        #expect(opened(stranger.fetch(row: 0, isDecided: false, with: [host], signedBy: isMember)) == nil)
        #expect(
            try Data(contentsOf: URL(filePath: "\(source)")).range(of: Data(pool.keys.current.utf8)) == nil
        )
        pool.tokens[0].isRevoked = true
        try member.publish(pool, row: 0, isDecided: true, signer: HostKeys(host))
        #expect(opened(stranger.fetch(row: 0, isDecided: true, with: [token], signedBy: isMember)) == nil)
        #expect(stranger.closedToken == .revoked)
    }

    @Test("after a rotation the old records stay valid, and a new one under the old key does not")
    func retiring() throws {
        let old = try PoolDirectory(source, .readWrite, keys: LiveValue(keys.value))
        (pool.keys.other, pool.keys.current) = (pool.keys.current, HexDigits.text(HexDigits.randomKey()))
        keys.replace(with: try #require(KeySet(pool.keys)))
        let member = try PoolDirectory(source, .read, keys: keys)
        (pool.keys.kept, pool.keys.other) = (try member.recordsUnderOtherKeys(keys), nil)
        keys.replace(with: try #require(KeySet(pool.keys)))
        let look = try member.look()
        #expect(look.newest == .first(configuration: 5, vacant: pool.vacant) && !look.slots.contains(nil))
        try old.write(ChangeNote(), row: 1)
        #expect(try member.notes()[1]?.isAuthentic == false)
    }

    @Test("a configuration counts only if a member has signed it [CONF-7]")
    func signers() throws {
        let directory = try PoolDirectory(source, .readWrite, keys: keys)
        try directory.publish(pool, row: 0, isDecided: true, signer: HostKeys(token))
        #expect(opened(directory.fetch(row: 0, isDecided: true, with: [host], signedBy: isMember)) == nil)
        #expect(directory.untrustedRows == [0])
        try directory.publish(pool, row: 0, isDecided: true, signer: HostKeys(host))
        #expect(opened(directory.fetch(row: 0, isDecided: true, with: [host], signedBy: isMember)) == pool)
        #expect(directory.untrustedRows.isEmpty)
    }

    @Test("only a member's signature tells a host that it was removed [CONF-7]")
    func removal() throws {
        let other = try #require(SealingKey(token: "other"))
        func isExcluded(_ key: SealingKey, by copy: [UInt8]) -> Bool {
            let fetched = SealedConfiguration(bytes: copy)?.open(
                with: [key],
                isDecided: true,
                signedBy: isMember
            )
            return if case .excluded = fetched { true } else { false }
        }
        func copy(by signer: SealingKey, now: Int64? = 0) throws -> SealedConfiguration {
            try #require(SealedConfiguration(pool, now: now, signer: HostKeys(signer)))
        }
        #expect(isExcluded(other, by: try copy(by: host).bytes))
        #expect(!isExcluded(other, by: try copy(by: token).bytes))
        #expect(!isExcluded(other, by: try copy(by: host, now: nil).bytes), "a proposal removes nobody")
        let honest = try copy(by: host)
        let rest = honest.bytes.drop { $0 != UInt8(ascii: "\n") }
        let name = SealingKey.name(of: host.publicKey)
        let edits: [(SealingKey, (inout SealedConfiguration.Heading) -> Void)] = [
            (host, { $0.readers[name] = nil }),
            (host, { ($0.readers[name], $0.tokens[name]) = (nil, .revoked) }),
            (other, { $0.epoch += 1 }),
        ]
        for (victim, edit) in edits {
            var heading = honest.heading
            edit(&heading)
            #expect(!isExcluded(victim, by: try heading.jsonBytes() + rest))
        }
    }

    @Test("the copy of an absent host is closed to a token, and stays valid for the hosts [CONF-9]")
    func absentHost() throws {
        let directory = try PoolDirectory(source, .readWrite, keys: keys)
        try directory.publish(pool, row: 1, isDecided: true, signer: HostKeys(host))
        for open in [pool.tokens, []] {
            try directory.closeCopy(of: 1, except: open)
            let found = [host, token].map {
                opened(directory.fetch(row: 1, isDecided: true, with: [$0], signedBy: isMember))
            }
            #expect(found == [pool, open.isEmpty ? nil : pool])
        }
    }

    @Test(
        "a replaced host key opens nothing and signs nothing, but for a host that knows only that key [CONF-8]"
    )
    func replacedHostKey() throws {
        let (new, former) = (try #require(SealingKey(token: "new")), pool.hosts[0].publicKey)
        let both = HostKeys(host).adding(new, inForce: former)
        let request = ChangeRequest(
            .rotateHostKey(host: "lab1", publicKey: both.publicKeys[0]),
            ticket: "",
            by: "",
            text: ""
        )
        let next = try ChangeRule.apply(request, to: pool, signs: HostSigns(), newKey: "00", now: 0)
        func open(by signer: HostKeys, with key: SealingKey, trusting trusted: String) -> PoolConfiguration? {
            let copy = SealedConfiguration(next, now: 0, signer: signer)
            return copy?.open(with: [key], isDecided: true) { $0 == trusted }.flatMap(opened)
        }
        #expect(both.publicKeys.allSatisfy { open(by: both, with: new, trusting: $0) == next })
        #expect([host, token].allSatisfy { open(by: both, with: $0, trusting: former) == nil })
        #expect(open(by: HostKeys(host), with: new, trusting: next.hosts[0].publicKey) == nil)
    }

    @Test("a message about a recovery counts only for the host that has signed it [RECOVER-4]")
    func recoveryMessages() throws {
        let other = try #require(SealingKey(token: "other"))
        pool.hosts.append(
            PoolHost(row: 1, name: "lab2", publicKey: HexDigits.text(other.publicKey), machine: 2)
        )
        let order = RecoveryMessage.order(RecoveryOrder(count: 1, attempt: 2, address: "/dev/sdb"))
        func datagram(as row: Int, _ keys: HostKeys) -> [UInt8] {
            RecoveryDatagram.encode(.question, order, from: pool.hosts[row].identity, keys)
        }
        let honest = datagram(as: 1, HostKeys(token, former: [other]))
        let decoded = try #require(RecoveryDatagram.decode(honest, in: pool))
        #expect(decoded.sender == pool.hosts[1] && decoded.message == order)
        #expect(RecoveryDatagram.decode(datagram(as: 1, HostKeys(host)), in: pool)?.sender == nil)
        let changed = honest.replacing(Array("sdb".utf8), with: Array("sdc".utf8))
        #expect(RecoveryDatagram.decode(changed, in: pool)?.sender == nil)
    }

    @Test("the largest answer fits the mailbox, and no reply is larger than three questions")
    func largestAnswer() throws {
        var answer = RecoveryAnswer()
        answer.recovery = try PoolRecovery(
            jsonBytes: Array(
                #"{"count":999,"attempt":4000000000,"at":4000000000,"firstEpoch":0,"isOpen":false,"off":[]}"#
                    .utf8
            )
        )
        (answer.statefile, answer.obstacle) = (
            String(repeating: "a", count: 396), String(repeating: "o", count: 300)
        )
        (answer.numbers, answer.attempt, answer.done) = (Array(repeating: 99999, count: 64), .max, .release)
        answer.recovery?.generation = UUID().uuidString
        answer.recovery?.firstEpoch = 1 << 32
        answer.recovery?.off = Array(1..<64)
        (answer.epoch, answer.recordBytes) = (1 << 32, 1 << 30)
        let mailbox = try RecoveryMailbox()
        mailbox.publish(answer, from: pool.hosts[0].identity, HostKeys(host, former: [token, token, token]))
        var buffer = [UInt8](repeating: 0, count: 4096)
        var bytes = buffer.mutableSpan
        let sizes = [mailbox.swap(699, in: &bytes), mailbox.swap(700, in: &bytes)]
        #expect(sizes[0] == nil && sizes[1].map { $0 <= 3 * 700 } == true)
    }

    @Test("a request to join counts only as the owner of its token wrote it")
    func joinProofs() throws {
        func note(_ name: String, signedWith key: SealingKey) -> ChangeNote {
            let newcomer = PoolHost(row: 0, name: name, publicKey: "", machine: 2)
            let request = JoinRequest(
                host: newcomer,
                boot: "",
                addresses: [:],
                token: pool.tokens[0].publicKey,
                replaces: false
            )
            var note = ChangeNote()
            note.join = ChangeRequest(.join(request), ticket: "t", by: "test", text: "")
            note.sign(with: key)
            return note
        }
        var honest = note("lab2", signedWith: token)
        #expect(honest.isSigned)
        #expect(
            !note("lab2", signedWith: try #require(SealingKey(token: "other"))).isSigned
        )
        honest.join = note("lab3", signedWith: token).join
        #expect(!honest.isSigned)
    }
}
