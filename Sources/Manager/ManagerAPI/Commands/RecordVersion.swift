/// Orders pool records by epoch, then by sequence ([REC-1]).
///
/// An epoch has one view and therefore one master ([SAFE-3]), which numbers its changes. Two different
/// records never have the same version.
package struct RecordVersion: Codable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The epoch whose master wrote the record.
    package var epoch: UInt64
    /// Grows with each change by that master, from 1.
    package var sequence: UInt64

    /// The version at this place.
    package init(epoch: UInt64, sequence: UInt64) {
        self.epoch = epoch
        self.sequence = sequence
    }

    /// Before every record.
    package static let zero = RecordVersion(epoch: 0, sequence: 0)

    /// The version of the same master's next change.
    package var next: RecordVersion { RecordVersion(epoch: epoch, sequence: sequence + 1) }

    /// Older first.
    package static func < (left: RecordVersion, right: RecordVersion) -> Bool {
        (left.epoch, left.sequence) < (right.epoch, right.sequence)
    }

    /// Epoch and sequence: `7.12`.
    package var description: String { "\(epoch).\(sequence)" }
}

/// Identifies a start order.
///
/// An id is never reused, because an epoch has one master and its counter only grows.
package struct StartOrderID: Codable, Hashable, Sendable, CustomStringConvertible {
    /// The epoch in which the order was given; a host that has shown a later one never begins it
    /// ([ACT-1]).
    package var epoch: UInt64
    /// Counts orders.
    package var number: UInt64

    package init(epoch: UInt64, number: UInt64) {
        self.epoch = epoch
        self.number = number
    }

    /// Epoch and number: `e7-12`.
    package var description: String { "e\(epoch)-\(number)" }

    /// Parses the format of `description`; nil for any other text.
    package init?(_ text: String) {
        let bytes = text.utf8
        guard bytes.first == UInt8(ascii: "e"), let dash = bytes.firstIndex(of: UInt8(ascii: "-")),
            let epoch = UInt64(Substring(bytes[..<dash].dropFirst())),
            let number = UInt64(Substring(bytes[dash...].dropFirst()))
        else { return nil }
        self.init(epoch: epoch, number: number)
    }
}
