import ManagerCore
import PoolModel
import RecordStorage
import StatefileLayout

/// The bytes of all record areas; a page that was never written takes no memory.
struct RecordPages {
    private var pages: [Int: [UInt8]] = [:]
    private static let blank = [UInt8](repeating: 0, count: RecordHead.pageBytes)

    /// The areas lie apart from the slots, in a layout that has room for any world.
    static let codec: StatefileCodec = {
        guard let geometry = try? StatefileGeometry(deviceBytes: 64 << 20, hostCount: 64, blockBytes: 4096)
        else {
            preconditionFailure("64 MiB hold 64 hosts")
        }
        return StatefileCodec(geometry: geometry, generation: PoolGeneration(1))
    }()

    func read(_ place: Range<Int>) -> [UInt8] {
        var bytes = pages[place.lowerBound] ?? Self.blank
        while bytes.count < place.count { bytes += pages[place.lowerBound + bytes.count] ?? Self.blank }
        return bytes
    }

    mutating func write(_ bytes: [UInt8], at offset: Int) {
        for start in stride(from: 0, to: bytes.count, by: RecordHead.pageBytes) {
            let part = bytes[start...].prefix(RecordHead.pageBytes)
            pages[offset + start, default: Self.blank].replaceSubrange(0..<part.count, with: part)
        }
    }

    /// Makes every copy of an area unreadable.
    mutating func spoil(_ row: Int) {
        for copy in 0..<StatefileGeometry.poolCopies {
            write([0xFF], at: Self.codec.geometry.poolRecord(of: HostIndex(row), copy: copy)?.lowerBound ?? 0)
        }
    }
}

/// One request that writes to a record area.
struct RecordWrite {
    let offset: Int
    let bytes: [UInt8]
    /// What the writing manager wanted to store, for the oracles.
    let payload: RecordPayload
}

/// One manager's way to the `RecordPages`.
final class SimulatedRecordDevice: RecordDevice {
    private unowned let world: World
    private unowned let host: SimulatedHost
    /// What is being stored, and whether one of the requests for that fails.
    var job: (payload: RecordPayload, fails: Bool)?

    init(of host: SimulatedHost, in world: World) { (self.host, self.world) = (host, world) }

    func read(_ place: Range<Int>) -> [UInt8] { world.disk(of: host).pages.read(place) }

    /// A request that fails lands later, tears, or does nothing.
    func write(_ bytes: [UInt8], at offset: Int) throws(RecordError) {
        guard let job else { preconditionFailure("only a manager writes") }
        let write = RecordWrite(offset: offset, bytes: bytes, payload: job.payload)
        guard job.fails, world.sequence(of: write, host) != nil || world.managerRandom.oneIn(2) else {
            return world.land(write, of: host)
        }
        let manners = world.settings.storage
        if world.managerRandom.oneIn(manners.lateWriteLandsOneIn) {
            let at = world.time + world.managerRandom.span(.zero, manners.latestLanding).nanoseconds
            host.lateRecordWrites[at, default: []].append(write)
            world.queue.schedule(.recordWriteLands, at: at, host: host.place)
        } else if world.managerRandom.oneIn(2) {
            world.disk(of: host).pages.write(
                Array(bytes.prefix(48 + world.managerRandom.below(32))),
                at: offset
            )
        }
        throw .device("simulated write error")
    }

    func unsettledPlaces() -> [Range<Int>] {
        host.lateRecordWrites.values.joined().map { $0.offset..<$0.offset + $0.bytes.count }
    }
}
