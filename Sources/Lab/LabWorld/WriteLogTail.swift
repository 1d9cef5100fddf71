import LabPlatform

/// Follows the disk services' write logs.
package final class WriteLogTail {
    private let paths: LabPaths
    private var offsets: [String: Int64] = [:]
    /// The number of lines that could not be parsed; must stay zero.
    package private(set) var unreadableLineCount = 0

    /// The most that one call reads from each log.
    private static let pieceBytes = 1 << 20

    /// Follows the logs of the lab in this directory, from their beginning.
    package init(directory: String) {
        paths = LabPaths(root: directory)
    }

    /// The writes since the last call, in order for each host, up to `pieceBytes` per log.
    package func more() -> [LoggedWrite] {
        var writes: [LoggedWrite] = []
        for name in FileTree.names(in: paths.writeLogs) where name.hasSuffix(".log") {
            guard
                let file = try? LabDescriptor(path: paths.writeLogs + "/" + name, flags: OpenFlags.readOnly),
                case .success(let bytes) = file.read(
                    at: offsets[name, default: 0],
                    count: WriteLogTail.pieceBytes
                ),
                // What follows the last line feed is a line that is being written.
                let end = bytes.lastIndex(of: 10)
            else { continue }
            offsets[name, default: 0] += Int64(end + 1)
            let lines = String(decoding: bytes[..<end], as: UTF8.self)
                .split(separator: "\n", omittingEmptySubsequences: false)
            for line in lines {
                if let write = LoggedWrite(line: line) {
                    writes.append(write)
                } else {
                    unreadableLineCount += 1
                }
            }
        }
        return writes
    }

    /// Everything that was written since the last call.
    package func rest() -> [LoggedWrite] {
        var writes: [LoggedWrite] = []
        while true {
            let piece = more()
            if piece.isEmpty { return writes }
            writes += piece
        }
    }
}
