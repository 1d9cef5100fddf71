import FoundationEssentials
import LabPlatform

/// Follows a daemon's output like a serial console.
///
/// The last messages before a reset appear only there.
package final class ConsoleTail {
    private let path: String
    private var offset: Int64 = 0

    /// Follows the daemon's log of one host, from its beginning.
    package init(host: HostPaths) {
        path = host.logs + "/holdfastd.log"
    }

    /// One line: when it was printed (the lab's clock), its level, its text.
    package struct Line: Sendable {
        /// The lab's clock, from the wall clock that the line carries.
        package var at: Int64
        /// `critical`, `error`, ...
        package var level: String
        package var text: String
    }

    /// The lines since the last call.
    package func more() -> [Line] {
        guard let file = try? LabDescriptor(path: path, flags: OpenFlags.readOnly),
            case .success(let bytes) = file.read(at: offset, count: 1 << 20),
            let end = bytes.lastIndex(of: 10)
        else { return [] }
        offset += Int64(end + 1)
        let shift = LabClock.now - LabClock.wallTime
        return String(decoding: bytes[...end], as: UTF8.self).split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ", maxSplits: 2).map(String.init)
            let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
            guard words.count == 3, let date = try? style.parse(words[0]) else { return nil }
            let wall = Int64(date.timeIntervalSince1970 * 1000) * LabClock.millisecond
            return Line(at: wall + shift, level: words[1], text: words[2])
        }
    }
}
