import LivesetEngine
import ManagerAPI
import ManagerCore
import PoolModel
import RecordStorage
import RuntimeFakes
import StatefileLayout

/// Writes to the record areas, and the oracle for [REC-1].
///
/// `SharedDisk.areas` has what each area must hold: the payload of its highest head that has landed whole.
extension World {
    func recordAreas(of host: SimulatedHost, over device: SimulatedRecordDevice) -> RecordAreas<
        SumAuthenticator
    > {
        let areas = RecordAreas(
            codec: RecordPages.codec,
            own: host.index.row,
            device: device,
            coding: recordCoding,
            authenticator: SumAuthenticator(key: World.keyAtStart),
            wallSeconds: time / 1_000_000_000
        )
        areas.mutation = host.settings.mutation
        return areas
    }

    /// The sequence of the head that `write` stores; nil for a write of segments.
    func sequence(of write: RecordWrite, _ host: SimulatedHost) -> UInt64? {
        let (codec, bytes) = (RecordPages.codec, write.bytes)
        let copy =
            (write.offset - codec.geometry.recordAreaStart(of: host.index)) / codec.geometry.poolCopyBytes
        return codec.glance(atPoolRecord: bytes.span, of: host.index, copy: copy)
    }

    func land(_ write: RecordWrite, of host: SimulatedHost) {
        let (disk, row) = (disk(of: host), host.index.row)
        disk.pages.write(write.bytes, at: write.offset)
        guard let sequence = sequence(of: write, host), sequence > disk.areas[row].sequence ?? 0 else {
            return
        }
        let former = exchange(&disk.areas[row], with: .payload(sequence: sequence, write.payload))
        if case .payload(_, let old) = former, !write.payload.hasNews(since: old) { return }
        checkWritten(write.payload, by: host)
        wakeManagers()
    }

    func landLateRecordWrites(of host: SimulatedHost) {
        for write in host.lateRecordWrites.removeValue(forKey: time) ?? [] { land(write, of: host) }
        checkArea(of: host)
    }

    /// A manager that starts now must find in the bytes exactly what was stored.
    func checkArea(of host: SimulatedHost) {
        let row = host.index.row
        // Skip a restored statefile: the restore may have taken away what a late head lists.
        guard case .payload(let sequence, var stored) = disk(of: host).areas[row], !disk(of: host).wasRestored
        else { return }
        let reader = recordAreas(of: host, over: SimulatedRecordDevice(of: host, in: self))
        stored.report.running.sort { $0.id < $1.id }
        if case .payload(sequence, var found)? = try? reader.read(ReadingScope(), rowCount: row + 1)[row] {
            found.report.running.sort { $0.id < $1.id }
            if found == stored { return }
        }
        broken("REC-1", "the record area of \(host.index) does not hold its write \(sequence)")
    }

}
