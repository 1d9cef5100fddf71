import Glibc

/// A point in time in the zone of this host, or in the one that `TZ` names.
package struct LocalTime {
    /// `2026-03-01`.
    package let day: String
    /// `12:00:01`.
    package let clock: String
    /// `CET`.
    package let zone: String
    /// How far the zone is ahead of UTC at that time.
    package let offsetSeconds: Int64

    /// Converts seconds since 1970.
    ///
    /// The corresponding C function is `localtime_r`.
    package init(_ seconds: Int64) {
        var time = time_t(seconds)
        // Both pointers live for the call. The zone's name belongs to the C library, which never frees it.
        var parts = unsafe tm()
        _ = unsafe localtime_r(&time, &parts)
        zone = unsafe parts.tm_zone == nil ? "?" : String(cString: parts.tm_zone)
        offsetSeconds = Int64(unsafe parts.tm_gmtoff)
        let numbers: [Int32] = unsafe [
            parts.tm_year &+ 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec,
        ]
        let words = numbers.map { ($0 < 10 ? "0" : "") + String($0) }
        day = words.prefix(3).joined(separator: "-")
        clock = words.suffix(3).joined(separator: ":")
    }

    /// The offsets from UTC in January and in July of this year, in seconds; it reads the zone again.
    package static func seasonalOffsets() -> [Int64] {
        tzset()
        let year: Int64 = 31_556_952
        let january = WallClock.secondsSince1970 / year * year + year / 24
        return [january, january + year / 2].map { LocalTime($0).offsetSeconds }
    }

    /// When a local day begins, in seconds since 1970; day 0 is 1970-01-01.
    package static func midnight(ofDay number: Int64) -> Int64 {
        let utc = number * 86_400
        // The offset can change between the two midnights, so it is looked up twice.
        return utc - LocalTime(utc - LocalTime(utc).offsetSeconds).offsetSeconds
    }
}
