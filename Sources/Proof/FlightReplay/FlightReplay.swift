package import FlightFormat
import FoundationEssentials
import LivesetEngine
import PoolModel

/// Replays a flight recording with this program's engine and shows each step and decision.
package enum FlightReplay {
    /// The result of a replay.
    package struct Outcome: Sendable, Equatable {
        /// Steps that were played.
        package var stepCount = 0
        /// Steps that ordered something.
        package var orderingCount = 0
        /// Steps that this program's engine decides differently.
        package var differentCount = 0
        /// Segments that are damaged, missing, or inconsistent with the previous one.
        package var brokenCount = 0

        /// Whether everything was played, and decided as it was recorded.
        package var isFaithful: Bool { differentCount == 0 && brokenCount == 0 }
    }

    /// Whether the file starts like a recording; this lets one command accept scenarios too.
    package static func isRecording(_ file: String) -> Bool {
        guard let content = try? Data(contentsOf: URL(filePath: file), options: .mappedIfSafe) else {
            return false
        }
        return content.starts(with: FlightFile.magic)
    }

    /// Plays `file` and prints what `options` ask for.
    @discardableResult
    package static func print(file: String, options: ReplayOptions = ReplayOptions()) throws(ReplayFailure)
        -> Outcome
    {
        try play(file: file, options: options) { Swift.print($0) }
    }

    /// Plays `file` and gives each line to `show`.
    package static func play(
        file: String,
        options: ReplayOptions,
        show: (String) -> Void
    ) throws(ReplayFailure) -> Outcome {
        let bytes: [UInt8]
        do {
            bytes = Array(try Data(contentsOf: URL(filePath: file)))
        } catch {
            let isThere = FileManager.default.fileExists(atPath: file)
            throw .unreadable(
                path: file,
                reason: isThere ? "it is not a file that this user may read" : "there is no such file"
            )
        }
        do throws(FlightDamage) {
            return try play(bytes, options: options, show: show)
        } catch {
            throw .damaged(path: file, error)
        }
    }

    /// Plays the bytes of a recording and gives each line to `show`.
    package static func play(
        _ bytes: [UInt8],
        options: ReplayOptions,
        show: (String) -> Void
    ) throws(FlightDamage) -> Outcome {
        let file = try FlightFile(reading: bytes.span)
        var run = ReplayRun(file, options: options)
        run.showHead(show)
        for segment in file.segments { try run.play(segment, of: bytes, show) }
        run.showEnd(show)
        return run.outcome
    }
}
