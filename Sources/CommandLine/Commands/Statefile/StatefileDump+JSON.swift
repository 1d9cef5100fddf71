import DaemonAPI
import PoolModel
import Statefile
import StatefileLayout

/// A JSON object; a field without a value is left out.
private struct DumpFields: Encodable {
    private struct Value: Encodable {
        let content: any Encodable

        func encode(to encoder: any Encoder) throws { try content.encode(to: encoder) }
    }

    private let values: [String: Value]

    init(_ fields: [String: (any Encodable)?]) { values = fields.compactMapValues { $0.map(Value.init) } }

    func encode(to encoder: any Encoder) throws { try values.encode(to: encoder) }
}

extension StatefileDump {
    var hosts: [String] { header.hostNames.filter { !$0.isEmpty } }

    /// The newest decided view of any ballot block.
    var view: View? { ballots.compactMap { $0.record?.decided }.max { $0.epoch < $1.epoch } }

    var timingWords: String {
        switch header.timing {
        case .conservative: "conservative"
        case .standard: "default"
        case .fast: "fast"
        case .storageStallTolerance(let stall): "storage-stall-tolerance \(stall)"
        case .xapi(let timeout): "XAPI timeout \(timeout)"
        }
    }

    /// What `statefile dump` prints.
    var document: some Encodable {
        // Leave out the rows that no host has ever had.
        let unused = Set(slots.filter { $0.slot?.phase == .empty }.map(\.name)).subtracting(hosts)
        let slots = slots.filter { !unused.contains($0.name) }.map {
            entry($0.name, $0.rejection, $0.slot.map(fields(ofSlot:)))
        }
        let ballots = ballots.filter { !unused.contains($0.name) }.map {
            entry("\($0.name)/\($0.subBlock)", $0.rejection, $0.record.map(fields(ofBallot:)))
        }
        let records = poolRecords.filter { !unused.contains($0.name) }.map {
            entry("\($0.name)/\($0.copy)", $0.rejection, $0.heading.map(fields(ofRecord:)))
        }
        return DumpFields([
            "byteCount": header.geometry.deviceBytes,
            "usedBytes": header.geometry.usedBytes,
            "blockBytes": header.geometry.blockBytes,
            "isDirect": isDirect,
            "generation": header.generation.uuid,
            "hosts": hosts,
            "timing": timingWords,
            "largestDSeconds": header.largestD.inSeconds,
            "majorityLeaseSeconds": header.majorityLease.inSeconds,
            "createdAtUnixSeconds": header.createdAtUnixSeconds,
            "slots": slots,
            "ballots": ballots,
            "poolRecords": records,
            "view": view.map(fields(ofView:)),
        ])
    }

    private var rows: [HostIndex] { header.hostNames.indices.map { HostIndex($0) } }

    private func names(where isWanted: (HostIndex) -> Bool) -> [String] {
        rows.filter(isWanted).map { header.name(ofRow: $0.row) }
    }

    private func entry(_ place: String, _ rejection: RecordRejection?, _ content: DumpFields?) -> DumpFields {
        DumpFields(["place": place, "verdict": RejectionWords.of(rejection), "content": content])
    }

    private func fields(ofSlot slot: Slot) -> DumpFields {
        var promiseAges: [String: Double] = [:]
        for host in rows { promiseAges[header.name(ofRow: host.row)] = slot.grantAges[host].span?.inSeconds }
        let hears = names { $0 != slot.owner && slot.hears[$0] != .none }
        let vouches = names { slot.vouches[$0] != .none }
        let asksOut = names { slot.requests.asksOut.contains($0) }
        let lastFence = slot.lastFence.map { SelfFenceWord($0) }
        return DumpFields([
            "sequence": slot.sequence,
            "incarnation": slot.incarnation.number.rawValue,
            "boot": slot.incarnation.boot.uuid,
            "phase": PhaseWord(slot.phase),
            "epoch": slot.epoch.rawValue,
            "certainlyDeadSeconds": slot.certainlyDead.inSeconds,
            "graceSeconds": slot.grace.inSeconds,
            "watchdogSeconds": slot.watchdog.inSeconds,
            "ballotInstance": slot.ballotInstance.rawValue,
            "netOK": slot.netOK,
            "hold": slot.hold,
            "lateWriteWaitOver": slot.lateWriteWaitOver,
            "hasGuests": slot.hasGuests,
            "weight": slot.weight,
            "recentRemovals": slot.recentRemovals,
            "selfFences": slot.selfFences,
            "lastFence": lastFence,
            "hears": hears,
            "vouches": vouches,
            "asksOut": asksOut,
            "promiseAgesSeconds": promiseAges,
            "fenceReason": slot.fenceReason.text,
        ])
    }

    private func fields(ofBallot record: BallotRecord) -> DumpFields {
        DumpFields([
            "sequence": record.sequence,
            "instance": record.instance.rawValue,
            "mbal": "\(record.mbal)",
            "bal": "\(record.bal)",
            "proposal": record.bal == .none ? nil : fields(ofView: record.proposal),
            "decided": fields(ofView: record.decided),
        ])
    }

    private func fields(ofRecord heading: PoolRecordHeading) -> DumpFields {
        DumpFields([
            "epoch": heading.epoch.rawValue,
            "sequence": heading.sequence,
            "payloadBytes": heading.payloadBytes,
        ])
    }

    private func fields(ofView view: View) -> DumpFields {
        func entries(_ hosts: HostSet) -> [DumpFields] {
            rows.filter { hosts.contains($0) }.map { host in
                let entry = view.entries[host]
                let removal = entry.standing == .removed ? entry : nil
                let reason = removal?.reason.map { RemovalWord($0) }
                return DumpFields([
                    "host": header.name(ofRow: host.row),
                    "incarnation": entry.number.rawValue,
                    "reason": reason,
                    "removedIn": removal?.removedIn.rawValue,
                ])
            }
        }
        return DumpFields([
            "epoch": view.epoch.rawValue,
            "state": PoolStateWord(view.state),
            "master": names { $0 == view.master }.first,
            "members": entries(view.members),
            "removed": entries(view.removed),
        ])
    }
}
