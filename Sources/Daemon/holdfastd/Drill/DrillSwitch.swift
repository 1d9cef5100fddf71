import ByteFormat
import Config
import LinuxPlatform
import NodeRuntime
import PoolModel
import Synchronization

/// The faults of a drill that are in force.
///
/// They live in memory and have an end, so none needs a repair.
final class DrillSwitch: Sendable {
    /// One fault.
    final class Cut: Sendable {
        /// Its end in nanoseconds of the boot clock; 0 if there was none.
        private let end = Atomic<Int64>(0)

        func begin(until instant: MonotonicInstant) { end.store(instant.nanoseconds, ordering: .releasing) }

        /// Without a drill this is one load, and reads no clock.
        var isInForce: Bool {
            let known = end.load(ordering: .acquiring)
            guard known != 0 else { return false }
            if BootClock().now().nanoseconds < known { return true }
            _ = end.compareExchange(expected: known, desired: 0, ordering: .acquiringAndReleasing)
            return false
        }
    }

    let storage = Cut()
    let network = Cut()
    /// The tokens of the orders that this run has carried out.
    let done = Mutex<Set<String>>([])
}

/// The heartbeat networks, which lose every datagram during a drill.
struct DrilledTransport: HeartbeatTransport, ~Copyable {
    private var transport: LiveTransport
    private let cut: DrillSwitch.Cut

    init(_ transport: consuming LiveTransport, _ drill: DrillSwitch) {
        self.transport = transport
        cut = drill.network
    }

    var descriptor: Int32 { transport.descriptor }
    var networkCount: Int { transport.networkCount }

    mutating func send(_ bytes: Span<UInt8>, to peer: HostIndex, over network: Int) -> SendOutcome {
        cut.isInForce ? .unreachable : transport.send(bytes, to: peer, over: network)
    }

    /// Drops one datagram for each call; the socket wakes the loop again for the next.
    mutating func receive(into bytes: inout MutableSpan<UInt8>) -> ReceivedDatagram? {
        let received = transport.receive(into: &bytes)
        return cut.isInForce ? nil : received
    }
}

/// The statefile, which fails every request during a drill without issuing it.
struct DrilledStatefile<Port: StatefilePort & ~Copyable>: StatefilePort, ~Copyable {
    private var port: Port
    private let cut: DrillSwitch.Cut

    init(_ port: consuming Port, _ drill: DrillSwitch) {
        self.port = port
        cut = drill.storage
    }

    var unsettledSubBlocks: UInt8 { port.unsettledSubBlocks }

    mutating func prepareRound(now: MonotonicInstant) { port.prepareRound(now: now) }

    mutating func writeSlot(_ record: borrowing AlignedBuffer, byteCount: Int) -> WriteOutcome {
        cut.isInForce ? .failed : port.writeSlot(record, byteCount: byteCount)
    }

    mutating func writeBallot(_ record: borrowing AlignedBuffer, byteCount: Int, subBlock: Int)
        -> WriteOutcome
    {
        cut.isInForce ? .failed : port.writeBallot(record, byteCount: byteCount, subBlock: subBlock)
    }

    mutating func readOwnSlot(into record: inout AlignedBuffer, byteCount: Int) -> Bool {
        cut.isInForce ? false : port.readOwnSlot(into: &record, byteCount: byteCount)
    }

    mutating func readSlots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
        cut.isInForce ? false : port.readSlots(into: &area, byteCount: byteCount)
    }

    mutating func readBallots(into area: inout AlignedBuffer, byteCount: Int) -> Bool {
        cut.isInForce ? false : port.readBallots(into: &area, byteCount: byteCount)
    }

    mutating func formerLivesSettled(now: MonotonicInstant) -> Bool { port.formerLivesSettled(now: now) }

    mutating func restartQuarantine(now: MonotonicInstant) { port.restartQuarantine(now: now) }
}
