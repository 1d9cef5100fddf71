import LinuxPlatform
import Logging
import PoolModel
import Synchronization
import Testing

@testable import Control

private func line(_ text: String, fields: [String: String] = [:]) -> LogLine {
    LogLine(priority: 5, level: "notice", message: text, fields: fields, wallNanoseconds: 0)
}

private final class Written: Sendable {
    let text = Mutex("")
}

private func drained(_ queue: LogQueue) -> String {
    var text = ""
    _ = queue.drain { text += $0.consoleLine() }
    return text
}

@Suite struct QueueTests {
    @Test func aFullQueueDropsTheOldestAndReportsHowMany() {
        let queue = LogQueue(capacity: 3) {}
        for number in 1...5 { queue.push(line("line \(number)")) }
        let text = drained(queue)
        #expect(text.contains("2 log lines were lost"))
        #expect(!text.contains("line 2"))
        #expect(text.contains("line 3"))
        #expect(text.contains("line 5"))
    }

    @Test func repeatedLinesAreCountedInsteadOfWritten() {
        let queue = LogQueue {}
        for _ in 1...4 { queue.push(line("same")) }
        queue.push(line("other"))
        let lines = drained(queue).split(separator: "\n")
        #expect(lines.count == 3)
        #expect(lines[1].hasSuffix("the previous line was repeated 3 more times"))
    }

    @Test(arguments: ["error", "notice"])
    func onlyErrorsThatAlternateAreCounted(level: String) {
        let queue = LogQueue {}
        for text in ["a", "b", "a", "b", "a", "c"] {
            queue.push(LogLine(priority: 3, level: level, message: text, fields: [:], wallNanoseconds: 0))
        }
        #expect(drained(queue).contains("two lines was repeated 3 more times") == (level == "error"))
    }

    @Test func closingWaitsForTheLastLine() throws {
        let written = Written()
        let thread = try LogThread { line in written.text.withLock { $0 += line.message } }
        thread.queue.push(line("last"))
        thread.close()
        #expect(written.text.withLock { $0 } == "last")
    }

    @Test func aStalledJournalBlocksNeitherLoggingNorClosing() throws {
        let (stall, start) = (try Waker(), BootClock().now())
        let thread = try LogThread { line in
            if line.message == "0" || line.priority == 4 { _ = stall.wait(until: start + .seconds(60)) }
        }
        defer { stall.wake() }
        for number in 0...2 * thread.queue.capacity { thread.queue.push(line("\(number)")) }
        thread.close()
        #expect(BootClock().now() - start < .seconds(30))
    }

    @Test func theJournalGetsFieldsAndNoLineBreaks() {
        let written = line(
            "two\nlines\u{7f}",
            fields: ["EPOCH": "3\nX=1", "bad-name": "x", "_FORGED": "x", "9": "x"]
        )
        #expect(
            written.journalFields(identifier: "holdfastd")
                == [
                    "MESSAGE=two lines ", "PRIORITY=5", "SYSLOG_IDENTIFIER=holdfastd", "SYSLOG_FACILITY=3",
                    "EPOCH=3 X=1",
                ]
        )
    }

    @Test func longTextIsCut() {
        #expect(line(String(repeating: "x", count: 5000)).message.count == LogLine.messageLimit)
    }

    @Test(arguments: [
        (0, "1970-01-01T00:00:00.000Z"), (951_827_696_789, "2000-02-29T12:34:56.789Z"),
        (1_798_761_599_999, "2026-12-31T23:59:59.999Z"),
    ])
    func theConsoleShowsUTC(milliseconds: Int64, expected: String) {
        #expect(LogLine.timestamp(milliseconds * 1_000_000) == expected)
    }

    @Test func aLoggerWritesThroughTheQueue() {
        let queue = LogQueue {}
        var logger = Logger(label: "test") { JournalHandler(label: $0, queue: queue, wallClock: { 0 }) }
        logger[metadataKey: "boot-id"] = "7"
        logger.info("hello")
        logger.debug("unheard")
        #expect(drained(queue) == "1970-01-01T00:00:00.000Z info hello\n")
        logger.error("again")
        guard case .line(let line) = queue.next() else {
            Issue.record("the line is gone")
            return
        }
        #expect(line.fields["BOOT_ID"] == "7")
        #expect(line.fields["LOGGER"] == "test")
        #expect(line.priority == 3)
    }
}
