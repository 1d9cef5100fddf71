import ArgumentParser
import FoundationEssentials
import LinuxPlatform

/// The value of `--since`.
enum SinceOption {
    static var help: ArgumentHelp {
        ArgumentHelp("today, yesterday, a date, or an age such as 90min, 12h or 30d.", valueName: "time")
    }

    /// Returns seconds since 1970; a day begins at local midnight.
    static func seconds(_ text: String, now: Int64) throws(ValidationError) -> Int64 {
        if let days: Int64 = ["today": 0, "yesterday": 1][text] {
            return LocalTime.midnight(ofDay: (now + LocalTime(now).offsetSeconds) / 86_400 - days)
        }
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let units: [Substring: Int64] = ["s": 1, "min": 60, "h": 3600, "d": 86_400]
        if let count = Int32(digits), let unit = units[text.dropFirst(digits.count)] {
            return now - Int64(count) * unit
        }
        guard let date = try? Date(text + "T00:00:00Z", strategy: .iso8601),
            date.ISO8601Format().hasPrefix(text)
        else {
            throw ValidationError(
                "--since '\(text)' is not today, yesterday, a date such as 2026-03-01, or an age such as 12h"
            )
        }
        return LocalTime.midnight(ofDay: Int64(date.timeIntervalSince1970) / 86_400)
    }
}
