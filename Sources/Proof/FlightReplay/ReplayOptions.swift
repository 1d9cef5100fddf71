package import PoolModel

/// What of a recording is shown, and how.
package struct ReplayOptions: Sendable, Equatable {
    /// From where on, counted from the recording's beginning; negative from its end; nil for all.
    package var from: TimeSpan?
    /// Up to where, in the same way.
    package var to: TimeSpan?
    /// Leave out steps that decided nothing.
    package var decisionsOnly = false
    /// One JSON object a line instead of text.
    package var json = false

    /// Everything, as text.
    package init() {}

    /// A place in a recording as people write it: `90s`, `1.5min`, `-30s`; nil for anything else.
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
