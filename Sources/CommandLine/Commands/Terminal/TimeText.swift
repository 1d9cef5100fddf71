import FoundationEssentials
import LinuxPlatform

/// Times as people read them.
enum TimeText {
    /// An age or a length: `0.2 s`, `3 min 20 s`, `2 h 5 min`; `never` for nil.
    static func span(_ milliseconds: Int?) -> String {
        guard let milliseconds else { return "never" }
        let sign = milliseconds < 0 ? "-" : ""
        let tenths = (milliseconds.magnitude + 50) / 100
        if tenths < 1200 { return "\(sign)\(tenths / 10).\(tenths % 10) s" }
        let seconds = tenths / 10
        if seconds < 7200 { return "\(sign)\(seconds / 60) min \(seconds % 60) s" }
        if seconds < 172_800 { return "\(sign)\(seconds / 3600) h \(seconds % 3600 / 60) min" }
        return "\(sign)\(seconds / 86_400) d \(seconds % 86_400 / 3600) h"
    }

    static func span(nanoseconds: Int64) -> String { span(Int(nanoseconds / 1_000_000)) }

    /// `2026-03-01 12:00 CET`, from seconds since 1970.
    static func minute(_ seconds: Int64) -> String {
        let time = LocalTime(seconds)
        return "\(time.day) \(time.clock.prefix(5)) \(time.zone)"
    }

    /// `2026-03-01 12:00:01 CET`, from seconds since 1970.
    static func second(_ seconds: Int64) -> String {
        let time = LocalTime(seconds)
        return "\(time.day) \(time.clock) \(time.zone)"
    }

    /// `2026-03-01 12:00:01.250 CET`.
    static func instant(wallMilliseconds: Int64) -> String {
        let time = LocalTime(wallMilliseconds / 1000)
        return "\(time.day) \(time.clock).\(String(1000 + wallMilliseconds % 1000).suffix(3)) \(time.zone)"
    }

    /// Makes each time like `2026-03-01T11:00:01Z` local; the manager does not know the reader's zone.
    static func localized(_ message: String) -> String {
        message.split(separator: " ", omittingEmptySubsequences: false).map { word -> String in
            let stamp = String(word.prefix(20))
            guard stamp.hasSuffix("Z"), let date = try? Date(stamp, strategy: .iso8601) else {
                return String(word)
            }
            return second(Int64(date.timeIntervalSince1970)) + String(word.dropFirst(20))
        }.joined(separator: " ")
    }
}
