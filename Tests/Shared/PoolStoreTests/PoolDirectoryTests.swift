import Config
import Foundation
import LinuxPlatform
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile
import Testing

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
            room: 4,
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
            try member.publish(pool, row: 0, isDecided: isDecided, signer: host)
        }
        #expect(opened(stranger.fetch(row: 0, isDecided: true, with: token, signedBy: isMember)) == pool)
        #expect(opened(member.fetch(row: 0, isDecided: false, with: token, signedBy: isMember)) == nil)
        #expect(opened(member.fetch(row: 0, isDecided: false, with: host, signedBy: isMember)) == pool)
        #expect(opened(stranger.fetch(row: 0, isDecided: false, with: host, signedBy: isMember)) == nil)
        #expect(
            try Data(contentsOf: URL(filePath: "\(source)")).range(of: Data(pool.keys.current.utf8)) == nil
        )
        pool.tokens[0].isRevoked = true
        try member.publish(pool, row: 0, isDecided: true, signer: host)
        #expect(opened(stranger.fetch(row: 0, isDecided: true, with: token, signedBy: isMember)) == nil)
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
        try directory.publish(pool, row: 0, isDecided: true, signer: token)
        #expect(opened(directory.fetch(row: 0, isDecided: true, with: host, signedBy: isMember)) == nil)
        #expect(directory.untrustedRows == [0])
        try directory.publish(pool, row: 0, isDecided: true, signer: host)
        #expect(opened(directory.fetch(row: 0, isDecided: true, with: host, signedBy: isMember)) == pool)
        #expect(directory.untrustedRows.isEmpty)
    }

    @Test("only a writer with the pool key can tell a running host that it was removed")
    func removal() throws {
        let reader = try PoolDirectory(source, .read, keys: keys)
        let other = try #require(SealingKey(token: "other"))
        for hasKey in [false, true] {
            try PoolDirectory(source, .readWrite, keys: hasKey ? keys : nil).publish(
                pool,
                row: 0,
                isDecided: true,
                signer: host
            )
            if case .excluded = reader.fetch(row: 0, isDecided: true, with: other, signedBy: isMember) {
                #expect(hasKey)
            } else {
                #expect(!hasKey)
            }
        }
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
            note.sign(with: key, for: pool)
            return note
        }
        var honest = note("lab2", signedWith: token)
        #expect(honest.isSigned(forRow: 0, key: host))
        #expect(
            !note("lab2", signedWith: try #require(SealingKey(token: "other"))).isSigned(forRow: 0, key: host)
        )
        honest.join = note("lab3", signedWith: token).join
        #expect(!honest.isSigned(forRow: 0, key: host))
    }
}
