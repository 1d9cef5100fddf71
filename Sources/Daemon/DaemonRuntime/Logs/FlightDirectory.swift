import Control
import FlightFormat
import LinuxPlatform
import NodeRuntime
import PoolModel

/// The directory of flight recordings, which holds a bounded number of atomically written files.
struct FlightDirectory: Sendable {
    /// Writes a file; only tests use something other than `WholeFile.write`.
    typealias Writing = @Sendable ([[UInt8]], _ name: String, _ directory: String) throws(SystemError) -> Void

    let directory: String
    /// How many recordings of each reason are kept; the oldest are deleted.
    let limit: Int
    private let write: Writing

    /// What every recording's name ends with.
    static let suffix = ".flight"

    /// A directory that keeps `limit` recordings in `directory`, which is made when it is needed.
    init(
        directory: String,
        limit: Int,
        write: @escaping Writing = { pieces, name, directory throws(SystemError) in
            try WholeFile.write(pieces, as: name, in: directory)
        }
    ) {
        self.directory = directory
        self.limit = limit
        self.write = write
    }

    /// The name of a recording that is saved at this instant: `20261125T140439.123Z-self-fence.flight`.
    static func name(_ reason: FlightReason, wallNanoseconds: Int64) -> String {
        LogLine.timestamp(wallNanoseconds).filter { $0 != "-" && $0 != ":" } + "-" + word(reason) + suffix
    }

    private static func word(_ reason: FlightReason) -> String {
        switch reason {
        case .asked: "asked"
        case .selfFence: "self-fence"
        }
    }

    /// Writes a recording; returns its path and size.
    ///
    /// It replaces a recording with the same name.
    func save(_ head: FlightHead, _ stretches: [FlightStretch], as name: String) throws(SystemError)
        -> (path: String, byteCount: Int)
    {
        try? Directory.make(directory)
        var pieces = [FlightFile.encode(head)]
        for stretch in stretches {
            pieces.append(
                FlightFile.encode(
                    number: stretch.number,
                    begunAt: stretch.begunAt,
                    endedAt: stretch.endedAt,
                    body: stretch.body.span
                )
            )
        }
        try write(pieces, name, directory)
        return (directory + "/" + name, pieces.reduce(0) { $0 + $1.count })
    }

    /// The path of the newest self-fence recording saved since `seconds`, if any.
    func newestFence(sinceWallSeconds seconds: Int64) -> String? {
        let names = (try? Directory.names(in: directory)) ?? []
        let least = FlightDirectory.name(.selfFence, wallNanoseconds: seconds * 1_000_000_000)
        let end = "-" + FlightDirectory.word(.selfFence) + FlightDirectory.suffix
        return names.filter { $0.hasSuffix(end) && !$0.hasPrefix(".") && $0 >= least }.max()
            .map { directory + "/" + $0 }
    }

    /// Removes the oldest recordings with this reason that exceed the limit.
    ///
    /// The limit is per reason, so requested recordings never displace those of a fence. Names sort by time.
    /// Errors are ignored.
    func prune(_ reason: FlightReason) {
        let names = (try? Directory.names(in: directory)) ?? []
        let end = "-" + FlightDirectory.word(reason) + FlightDirectory.suffix
        let recordings = names.filter { $0.hasSuffix(end) && !$0.hasPrefix(".") }.sorted()
        for name in recordings.dropLast(limit) {
            try? SmallFile.remove(directory + "/" + name)
        }
    }
}
