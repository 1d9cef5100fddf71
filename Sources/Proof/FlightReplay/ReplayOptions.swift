package import PoolModel

/// Selects the part of a recording to show and the output format.
package struct ReplayOptions: Sendable, Equatable {
    /// The first offset to show; negative values count from the end, and nil means no limit.
    package var from: TimeSpan?
    /// The last offset to show, counted like `from`.
    package var to: TimeSpan?
    /// Leave out steps that decided nothing.
    package var decisionsOnly = false
    /// Print one JSON object per line instead of text.
    package var json = false

    /// Shows everything, as text.
    package init() {}

    /// Parses an offset such as `90s`, `1.5min` or `-30s`; returns nil for anything else.
    package static func place(_ text: String) -> TimeSpan? {
        let isNegative = text.hasPrefix("-")
        let rest = isNegative ? text.dropFirst() : text[...]
        let digits = rest.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        let factors = ["ms": 0.001, "s": 1, "": 1, "min": 60, "h": 3600]
        let unit = rest.dropFirst(digits.count).drop { $0 == " " }
        guard let number = Double(digits), let factor = factors[String(unit)], number * factor < 1e8 else {
            return nil
        }
        return .seconds((isNegative ? -number : number) * factor)
    }
}
