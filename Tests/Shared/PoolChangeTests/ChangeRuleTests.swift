import PoolChange
import PoolModel
import Testing

@Suite("The rules for changes")
struct ChangeRuleTests {
    private var pool: PoolConfiguration
    private var signs = HostSigns()

    init() {
        let settings = PoolSettings(networks: [.init(name: "net1", addresses: ["lab1": "10.0.0.1"])])
        let founder = PoolHost(row: 0, name: "lab1", publicKey: "key1", machine: 1)
        pool = PoolConfiguration(id: 1, settings: settings, hostCapacity: 3, founder: founder, key: "old")
        pool.tokens = [JoinToken(publicKey: "token", expiresAt: 100, limit: nil)]
        (signs.liveset, signs.boots) = (HostSet(first: 1), [0: "boot1"])
    }

    private func apply(_ requested: PoolChangeKind, now: Int64 = 0) throws(ChangeRefusal) -> PoolConfiguration
    {
        let request = ChangeRequest(requested, ticket: "t", by: "test", text: "")
        return try ChangeRule.apply(request, to: pool, signs: signs, newKey: "new", now: now)
    }

    private func refusal(_ request: PoolChangeKind, now: Int64 = 0) -> String {
        do throws(ChangeRefusal) { _ = try apply(request, now: now) } catch { return error.text }
        return ""
    }

    private func join(_ number: Int, _ change: (inout JoinRequest) -> Void = { _ in }) -> PoolChangeKind {
        let host = PoolHost(row: 0, name: "lab\(number)", publicKey: "key\(number)", machine: UInt64(number))
        let addresses = ["net1": "10.0.0.\(number)"]
        var request = JoinRequest(
            host: host,
            boot: "boot\(number)",
            addresses: addresses,
            token: "token",
            replaces: false
        )
        change(&request)
        return .join(request)
    }

    @Test("each wrong join is refused with its own reason")
    func wrongJoins() {
        #expect(refusal(join(2)).isEmpty)
        #expect(refusal(join(2), now: 100).contains("expired"))
        #expect(refusal(join(2) { $0.token = "other" }).contains("does not know"))
        #expect(refusal(join(2) { $0.host.name = "lab1" }).contains("is taken"))
        #expect(refusal(join(2) { $0.host.machine = 1 }).contains("machine-id of lab1"))
        #expect(refusal(join(2) { $0.boot = "boot1" }).contains("boot id of lab1"))
        #expect(refusal(join(2) { $0.host.publicKey = "key1" }).contains("host key of lab1"))
        #expect(refusal(join(2) { $0.addresses = ["net1": "10.0.0.1"] }).contains("address of lab1"))
        #expect(refusal(join(2) { $0.replaces = true }).contains("no host 'lab2'"))
        #expect(refusal(join(2) { ($0.host.name, $0.replaces) = ("lab1", true) }).contains("still runs"))
    }

    @Test("a removal between the steps of a change keeps the change, without that host")
    mutating func removalBetweenSteps() throws {
        pool = try apply(join(2))
        var goal = pool.settings
        goal.profile = "conservative"
        pool = try apply(.settings(goal))
        pool = try apply(.remove(host: "lab2"))
        while let next = pool.nextStep(kept: { [] }) { pool = next }
        #expect(pool.settings.profile == "conservative")
        #expect(pool.settings.networks[0].addresses.keys.sorted() == ["lab1"])
    }

    @Test("a row is used again only when no fresh one is left, and a machine uses a token once")
    mutating func rows() throws {
        pool = try apply(join(2))
        pool = try apply(.remove(host: "lab2"))
        #expect(refusal(join(2)).contains("used the token before"))
        pool = try apply(join(3))
        #expect(pool.names == ["lab1", "", "lab3"])
        pool = try apply(join(4))
        #expect(pool.names == ["lab1", "lab4", "lab3"])
        #expect(refusal(join(5)).contains("room for 3 hosts"))
        pool = try apply(join(5) { ($0.host.name, $0.replaces) = ("lab4", true) })
        #expect(pool.host(named: "lab4") == PoolHost(row: 1, name: "lab4", publicKey: "key5", machine: 5))
    }

    @Test("a host that may be alive is not removed")
    func livingHost() { #expect(refusal(.remove(host: "lab1")).contains("may still run VMs")) }

    @Test("the first step of a rotation revokes every token that any host's clock could find open [CONF-4]")
    mutating func rotationRevokesTokens() throws {
        pool.tokens.append(JoinToken(publicKey: "expired", expiresAt: 10, limit: nil))
        for kind in [PoolChangeKind.rotateKey, .rotateHostKey(host: "lab1", publicKey: "other")] {
            let next = try apply(kind, now: 50)
            #expect(next.keys.other == "new" && next.openTokens(at: 0).isEmpty)
        }
    }

    @Test("a host stays the same machine under a new key, and keeps the key in force [CONF-8]")
    func hostKey() throws {
        let next = try apply(.rotateHostKey(host: "lab1", publicKey: "other"))
        #expect(
            next.hosts[0].publicKey == "other" && next.contains(pool.hosts[0])
        )
        #expect(PoolHost.keptKeys(["d", "c", "b", "a"], inForce: "d") == ["d", "c", "b"])
        #expect(PoolHost.keptKeys(["d", "c", "b", "a"], inForce: "a") == ["d", "c", "a"])
    }

    @Test("a removed host's recovery only keeps a starting host out, and another pool's does not [RECOVER-5]")
    mutating func removedHost() throws {
        pool = try apply(join(2))
        let (other, order) = (pool.hosts[1], RecoveryOrder(count: 1, attempt: 7, address: ""))
        let entry = ChangeEntry(epoch: 0, ticket: "", text: "", by: "", at: 1)
        let recovered = RecoveryRule.outcome(of: order, [:], off: [0], pool, entry: entry).configuration
        var notice = RecoveryAnswer(of: recovered, statefile: "")
        func response() -> RecoveryRule.Response? {
            let sender = RecoveryRule.sender(other.identity, in: pool) { $0 == other.publicKey }
            return RecoveryRule.response(to: notice, from: sender, pool, StatefileMemory())
        }
        let implied = try #require(RecoveryRule.order(following: notice, pool, StatefileMemory()))
        #expect(response() == .abandon(implied))
        pool = try apply(.remove(host: "lab2"))
        #expect(response() == .stayOut(implied))
        notice.origin += 1
        #expect(response() == nil)
    }

    @Test("each step of a rotation accepts what the step before it signs with")
    func rotation() throws {
        let steps = Array(sequence(first: try apply(.rotateKey)) { $0.nextStep { ["digest"] } })
        #expect(
            steps.map { [$0.keys.current, $0.keys.other] } == [
                ["old", "new"], ["new", "old"], ["new", nil],
            ]
        )
        #expect(steps.last?.keys.kept == ["digest"])
    }

    @Test(
        "each step of new times is safe beside the step before it, also on the way back",
        arguments: [("fast", 0), ("default", 120), ("default", 30), ("conservative", 60)],
        [("fast", 300), ("default", 0), ("default", 120), ("conservative", 60)]
    )
    mutating func times(from: (String, Double), to: (String, Double)) throws {
        (pool.settings.profile, pool.settings.majorityLease) = (from.0, .seconds(from.1))
        pool.largestDNanoseconds = pool.settings.times.certainlyDead.nanoseconds
        var goal = pool.settings
        (goal.profile, goal.majorityLease) = (to.0, .seconds(to.1))
        func steps(from first: PoolConfiguration) -> [PoolConfiguration] {
            Array(sequence(first: first) { $0.nextStep { nil } })
        }
        func check(_ together: [PoolConfiguration]) {
            for (one, other) in together.flatMap({ one in together.map { (one, $0) } }) {
                #expect(one.settings.times.certainlyDead <= other.largestD)
                #expect(one.settings.majorityLease <= other.largestMajorityLease)
                #expect(one.settings.times.heartbeatInterval <= other.settings.times.heartbeatInterval * 2)
            }
        }
        let way = [pool] + steps(from: try apply(.settings(goal)))
        #expect(way.last?.settings == goal && way.last?.largestD == goal.times.certainlyDead)
        #expect(way.last?.largestMajorityLease == goal.majorityLease)
        for (before, step) in zip(way, way.dropFirst()) {
            check([before, step])
            guard let back = step.undoing(because: "test") else { continue }
            check([before, step, back])
            #expect(steps(from: back).last?.settings == pool.settings)
        }
    }
}
