import ByteFormat
import DaemonAPI
import DaemonRules
import NodeRuntime
import PoolModel
import RuntimeFakes
import StatefileLayout
import Synchronization

/// What a host has on its disk about its present or last rehearsal.
struct SavedRehearsal {
    var terms: RehearsalTerms
    var liveset: LivesetReport
    var participants: HostSet
    var isOn = true
}

/// One run of a host that rehearses: the shipped `RehearsalStatefile` over the world's disk.
///
/// The rehearsal's own engine is left out, because the pool sees nothing of it. Each round writes back the
/// rehearsal's slot as it was read.
final class SimulatedRehearsal {
    let shared = RehearsalSharedState()
    private var statefile: RehearsalStatefile<Port, SumAuthenticator>
    private var buffer: AlignedBuffer
    private let geometry: StatefileGeometry
    /// When a run that ends the rehearsal stops trying to tell the others, in nanoseconds of the world.
    var endsAt = Int64.max

    init(_ saved: SavedRehearsal, of host: SimulatedHost, in world: World) {
        geometry = world.disk.codec.geometry
        buffer = AlignedBuffer(minimumByteCount: geometry.slotArea.count)
        shared.content.withLock { $0.participants = saved.participants }
        statefile = RehearsalStatefile(
            Port(world: world, host: host),
            header: world.disk.header,
            own: host.index,
            terms: saved.terms,
            sharedState: shared,
            authenticator: world.authenticator(of: host)
        )
    }

    func round(now: MonotonicInstant) {
        statefile.prepareRound(now: now)
        guard statefile.readOwnSlot(into: &buffer, byteCount: geometry.slotBytes) else { return }
        _ = statefile.writeSlot(buffer, byteCount: geometry.slotBytes)
        _ = statefile.readSlots(into: &buffer, byteCount: geometry.slotArea.count)
    }

    /// The host's path to the disk; I/O takes no time, and some writes are given up and land late.
    private struct Port: StatefilePort {
        unowned let world: World
        unowned let host: SimulatedHost
        var unsettledSubBlocks: UInt8 { 0 }

        func prepareRound(now: MonotonicInstant) {}
        func formerLivesSettled(now: MonotonicInstant) -> Bool { true }
        func restartQuarantine(now: MonotonicInstant) {}

        func writeSlot(_ record: borrowing AlignedBuffer, byteCount: Int) -> WriteOutcome {
            var write = StorageOperation(
                host: host.index.rawValue,
                machine: UInt8(host.place),
                run: host.runNumber,
                kind: .slotWrite
            )
            guard world.random.oneIn(20) else {
                world.disk(of: host).write(
                    0..<byteCount,
                    of: record,
                    to: world.disk.place(of: write).lowerBound
                )
                return .succeeded
            }
            write.isAbandoned = true
            let index = world.operations.add(write)
            world.operations.setRecord(of: index, record, byteCount: byteCount)
            world.queue.schedule(.ioReachesDisk, at: world.time, host: host.place, item: index)
            return .unknown
        }

        func writeBallot(_ record: borrowing AlignedBuffer, byteCount: Int, subBlock: Int) -> WriteOutcome {
            world.broken("REH-1", "the rehearsal of \(host.index) writes a ballot block of the pool")
            return .failed
        }

        func readOwnSlot(into record: inout AlignedBuffer, byteCount: Int) -> Bool {
            if host.path == .healthy { world.disk(of: host).readSlot(of: host.index, into: &record) }
            return host.path == .healthy
        }

        func readSlots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
            if host.path == .healthy { world.disk(of: host).read(.slotRead, into: &area) }
            return host.path == .healthy
        }

        func readBallots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
            if host.path == .healthy { world.disk(of: host).read(.ballotRead, into: &area) }
            return host.path == .healthy
        }
    }
}
