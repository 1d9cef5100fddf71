import ByteFormat
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolModel
import Statefile
import StatefileLayout
import Synchronization

/// Looks for a rehearsal that a disarmed host should begin or join ([REH-2]).
///
/// The thread of `FormatMonitor` owns it, so an armed host spends nothing on it.
struct RehearsalMonitor {
    private let shared: DaemonSharedState
    private var nextLook = MonotonicInstant.distantPast

    init(_ shared: DaemonSharedState) { self.shared = shared }

    /// Plans the next run's rehearsal if one is due, and returns why the daemon should restart for it.
    mutating func look(
        _ parts: RunningParts,
        _ device: inout TransportDevice,
        _ authenticator: inout HMACAuthenticator
    )
        throws(StatefileError) -> String?
    {
        let (now, queue, header) = (BootClock().now(), shared.rehearsal, parts.header)
        guard now >= nextLook, let status = parts.engine.status.read() else { return nil }
        nextLook = now + .seconds(1)
        let rows = try rows(header, &device, &authenticator)
        let former = queue.record.flatMap { $0.generation == header.generation.uuid ? $0.terms.id : nil } ?? 0
        let newest = rows.compactMap(\.terms).max { $0.id < $1.id }
        let request = queue.state.withLock { $0.request.flatMap { now < $0.until ? $0.by : nil } }
        guard request != nil || newest?.id ?? 0 > former else { return nil }
        let view = try StatefileSnapshot.read(&device, header, authenticator: &authenticator).newest
        guard
            let terms = RehearsalTerms.next(
                after: former,
                rows: rows,
                epoch: view.epoch,
                isRequested: request != nil
            )
        else { return nil }
        var obstacle = RehearsalTerms.obstacle(newest: view, rows: rows, geometry: header.geometry)
        if obstacle == nil, !rows.contains(where: { $0.slot.incarnation == status.incarnation }) {
            obstacle = "this host has not written its slot yet; 'holdfast status' says why"
        }
        queue.state.withLock { [obstacle] in $0.obstacle = obstacle }
        guard obstacle == nil, let liveset = LivesetReport(shared.facts(), isFencing: false) else {
            return nil
        }
        var record = RehearsalRecord(
            terms: terms,
            generation: header.generation.uuid,
            liveset: liveset,
            beganWallSeconds: WallClock.secondsSince1970
        )
        record.participants = terms.participants(in: rows, besides: status.own).bits
        queue.state.withLock { [record] in $0.next = record }
        return request.map { "\($0) begins a rehearsal" } ?? "the pool begins a rehearsal"
    }

    private func rows(
        _ header: StatefileHeader,
        _ device: inout TransportDevice,
        _ authenticator: inout HMACAuthenticator
    )
        throws(StatefileError) -> [RehearsalTerms.Row]
    {
        let (codec, area) = (header.codec, header.geometry.slotArea)
        var buffer = AlignedBuffer(minimumByteCount: area.count)
        let deadline = ToolTimeouts.deadline
        try device.read(offsetBytes: area.lowerBound, byteCount: area.count, into: &buffer, until: deadline)
        return buffer.withBytes(in: 0..<area.count) {
            RehearsalTerms.rows(in: $0, names: header.hostNames, codec, &authenticator)
        }
    }
}
