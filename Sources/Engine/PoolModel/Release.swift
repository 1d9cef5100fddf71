/// A version of Holdfast in 16 bits, as a slot states it.
public struct Release: BitwiseCopyable, Hashable, Comparable, Sendable {
    /// Four bits of the major number, then six each of the minor number and the patch number.
    public let rawValue: UInt16

    /// The version with these bits.
    public init(_ rawValue: UInt16) { self.rawValue = rawValue }

    /// The version in `text`, such as "0.1.0"; `unknown` if it does not fit.
    public init(_ text: String) {
        let parts = text.split(separator: ".").compactMap { UInt16($0) }
        let fits = parts.count == 3 && parts[0] < 16 && parts[1] < 64 && parts[2] < 64
        rawValue = fits ? parts[0] << 12 | parts[1] << 6 | parts[2] : 0
    }

    /// The writer did not state its version.
    public static let unknown = Release(0)

    /// The usual text; nil for `unknown`.
    public var text: String? {
        self == .unknown ? nil : "\(rawValue >> 12).\(rawValue >> 6 & 63).\(rawValue & 63)"
    }

    /// Older first.
    public static func < (left: Release, right: Release) -> Bool { left.rawValue < right.rawValue }
}
