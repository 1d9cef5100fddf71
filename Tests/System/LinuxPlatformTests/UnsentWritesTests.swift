import PoolModel
import Testing

@testable import LinuxPlatform

@Suite("Writes that a dead emulator left in its sockets")
struct UnsentWritesTests {
    private func socket(_ port: Int, queued: String = "0000021D", inode: Int = 0) -> String {
        "  0: 0300000A:\(port) 0100000A:2A39 04 \(queued):00000000 01:00000A00 00000007  0  0 \(inode) 1\n"
    }

    private func answers(_ tables: String?...) -> [Bool] {
        var (writes, now) = (UnsentWrites(), MonotonicInstant(nanoseconds: 0))
        return tables.map { table in
            now = now + .seconds(1)
            writes.look(now: now) { table }
            return writes.mayArrive
        }
    }

    @Test func eachRouteNeedsItsEvidence() {
        var (routes, evidence) = (WriteRoutes(), WriteEvidence())
        (routes.paths, routes.usesSockets) = (["/disk"], true)
        #expect(evidence.risk(on: routes) == .thread)
        evidence.areThreadsGone = true
        #expect(evidence.risk(on: routes) == .storage)
        (evidence.haveDisksAnswered, evidence.hadDiskFault) = (true, true)
        #expect(evidence.risk(on: routes) == .socket)
        evidence.areSocketsEmpty = true
        #expect(evidence.risk(on: routes) == nil)
        routes.usesIOUring = true
        #expect(evidence.risk(on: routes) == .ioUring)
    }

    @Test func openAndEmptySocketsDoNotCount() {
        #expect(answers(socket(1000, inode: 7) + socket(1001, queued: "00000001")) == [false])
    }

    @Test func aConnectionToADeadHostCountsOnlyIfADiskMayUseItsPort() {
        func mayArrive(_ table: String, avoidsHostPorts: Bool) -> Bool {
            var writes = UnsentWrites()
            writes.avoidsHostPorts = avoidsHostPorts
            writes.look(now: MonotonicInstant(nanoseconds: 0)) { table }
            return writes.mayArrive
        }
        let toLibvirt =
            "  0: 0300000A:9000 0100000A:407D 04 0000021D:00000000 01:00000A00 00000007  0  0 0 1\n"
        let toDisk = "  0: 0300000A:C001 0100000A:2A39 04 0000021D:00000000 01:00000A00 00000007  0  0 0 1\n"
        #expect(!mayArrive(toLibvirt, avoidsHostPorts: true) && mayArrive(toLibvirt, avoidsHostPorts: false))
        #expect(mayArrive(toDisk, avoidsHostPorts: true))
    }

    @Test func onlyTheSocketsOfTheFirstLookAreAwaited() {
        #expect(
            answers(nil, socket(1000), socket(1000) + socket(1001), socket(1001)) == [
                true, true, true, false,
            ]
        )
    }
}
