package import PoolModel
import StatefileLayout

/// Names one rehearsal, and decides when it may begin and when it is over ([REH-2], [REH-3]).
///
/// The rules are pure.
package struct RehearsalTerms: Codable, Equatable, Sendable {
    /// A later rehearsal of the same statefile has a higher id.
    package var id: UInt64
    /// The pool's newest view when it began, which is disabled or view 0.
    var epoch: UInt64

    /// A valid slot of the pool, and the rehearsal that it carries.
    struct Row {
        var name: String
        var slot: Slot
        var terms: RehearsalTerms?
    }

    /// The generation of the rehearsal's records and heartbeats, which no host of the pool accepts ([REH-1]).
    package func generation(beside real: PoolGeneration) -> PoolGeneration {
        PoolGeneration(real.rawValue ^ (UInt128(0x7265_6865_6172_7365) << 64 | UInt128(id)))
    }

    /// Why no rehearsal may begin on a statefile with this newest view and these slots; nil if one may.
    static func obstacle(newest: View, rows: [Row], geometry: StatefileGeometry) -> String? {
        guard geometry.blockBytes >= 4096 else {
            return
                "the statefile has blocks of \(geometry.blockBytes) bytes, which leave no room for a rehearsal;"
                + " use a larger statefile"
        }
        guard newest.epoch == .zero || newest.state == .disabled else {
            return "high availability is on; 'holdfast pool ha-disable' turns it off"
        }
        for row in rows {
            guard isDisarmed(row.slot.phase) else {
                return "\(row.name) has not reported that it is disarmed"
            }
            if row.slot.requests.asksEnable { return "\(row.name) asks to turn high availability on" }
        }
        return nil
    }

    /// Why `row` ends this rehearsal; nil if it does not.
    ///
    /// `hasTakenPart` means that the row has carried this rehearsal before.
    func end(by row: Row, hasTakenPart: Bool) -> String? {
        if row.slot.epoch.rawValue > epoch || !Self.isDisarmed(row.slot.phase) {
            return "\(row.name) shows that high availability is being turned on"
        }
        if row.terms == self { return nil }
        if let other = row.terms, other.id > id { return "\(row.name) has begun a later rehearsal" }
        if hasTakenPart { return "\(row.name) has ended it" }
        return row.slot.requests.asksEnable ? "\(row.name) asks to turn high availability on" : nil
    }

    private static func isDisarmed(_ phase: HostPhase) -> Bool {
        switch phase {
        case .empty, .joining, .left, .fenced, .heldOut, .disabled: true
        case .member, .leaving, .unguarded: false
        }
    }
}
