package import ByteFormat
package import PoolModel
package import StatefileLayout

/// Names one rehearsal, and decides when it may begin and when it is over ([REH-2], [REH-3]).
///
/// The rules are pure.
package struct RehearsalTerms: Codable, Equatable, Sendable {
    /// A later rehearsal of the same statefile has a higher id.
    package var id: UInt64
    /// The pool's newest view when it began, which is disabled or view 0.
    package var epoch: UInt64

    /// A valid slot of the pool, and the rehearsal that it carries.
    package struct Row {
        package var name: String
        package var slot: Slot
        package var terms: RehearsalTerms?

        package init(name: String, slot: Slot, terms: RehearsalTerms?) {
            self.name = name
            self.slot = slot
            self.terms = terms
        }
    }

    package init(id: UInt64, epoch: UInt64) {
        self.id = id
        self.epoch = epoch
    }

    /// The rows in these bytes of the slot area that are valid; a vacant row has an empty name.
    package static func rows<Authenticator: MessageAuthenticator & ~Copyable>(
        in area: Span<UInt8>,
        names: [String],
        _ codec: StatefileCodec,
        _ authenticator: inout Authenticator
    ) -> [Row] {
        var rows: [Row] = []
        for (row, name) in names.enumerated() where !name.isEmpty {
            let (host, size) = (HostIndex(row), codec.geometry.slotBytes)
            let bytes = area.extracting(row * size..<(row + 1) * size)
            var slot = Slot(emptyFor: host)
            guard codec.decodeSlot(bytes, of: host, into: &slot, authenticator: &authenticator) == nil else {
                continue
            }
            rows.append(Row(name: name, slot: slot, terms: RehearsalAppendix(of: bytes, codec)?.terms))
        }
        return rows
    }

    /// The rehearsal that a host joins, or begins on request; nil if there is none.
    ///
    /// `former` is the id of its last rehearsal, and `epoch` that of the pool's newest view.
    package static func next(after former: UInt64, rows: [Row], epoch: Epoch, isRequested: Bool)
        -> RehearsalTerms?
    {
        let newest = rows.compactMap(\.terms).max { $0.id < $1.id }
        if let newest, newest.id > former, newest.epoch == epoch.rawValue { return newest }
        return isRequested ? RehearsalTerms(id: max(former, newest?.id ?? 0) + 1, epoch: epoch.rawValue) : nil
    }

    /// The other hosts whose rows carry this rehearsal.
    package func participants(in rows: [Row], besides own: HostIndex) -> HostSet {
        rows.filter { $0.terms == self }.reduce(HostSet()) { $0.union(HostSet($1.slot.owner)) }.without(own)
    }

    /// The generation of the rehearsal's records and heartbeats, which no host of the pool accepts ([REH-1]).
    package func generation(beside real: PoolGeneration) -> PoolGeneration {
        PoolGeneration(real.rawValue ^ (UInt128(0x7265_6865_6172_7365) << 64 | UInt128(id)))
    }

    /// Why no rehearsal may begin on a statefile with this newest view and these slots; nil if one may.
    package static func obstacle(newest: View, rows: [Row], geometry: StatefileGeometry) -> String? {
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
    package func end(by row: Row, hasTakenPart: Bool) -> String? {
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
