import ArgumentParser
import DaemonAPI
import LinuxPlatform
import PoolModel
import Testing

@testable import Commands
@testable import Control

@Suite("Texts and arguments of the command line")
struct TextTests {
    @Test("a message for XAPI has the names of hosts, but its commands have their UUIDs")
    func hostLabels() {
        let text = "Host 12-ab: bring 12-ab's port back (12-ab). See 'holdfast why 12-ab'. Then check 12-ab."
        #expect(
            text.naming(["12-ab": "lab 3"])
                == "Host lab 3: bring lab 3's port back (lab 3). See 'holdfast why 12-ab'. Then check lab 3."
        )
    }

    @Test(
        "an age reads as people say it",
        arguments: [
            (nil, "never"), (0, "0.0 s"), (249, "0.2 s"), (250, "0.3 s"), (-1500, "-1.5 s"),
            (119_949, "119.9 s"),
            (120_000, "2 min 0 s"), (7_199_000, "119 min 59 s"), (7_200_000, "2 h 0 min"),
            (172_800_000, "2 d 0 h"),
        ] as [(Int?, String)]
    )
    func ages(milliseconds: Int?, text: String) { #expect(TimeText.span(milliseconds) == text) }

    @Test("only a misspelt command gets a suggestion")
    func typos() {
        #expect(Holdfast.nearestCommand(to: ["stauts"]) == "status")
        #expect(Holdfast.nearestCommand(to: ["vm", "protcet", "web"]) == "vm protect")
        #expect(Holdfast.nearestCommand(to: ["vm", "start", "stop", "--wrong"]) == nil)
        #expect(Holdfast.nearestCommand(to: ["banana"]) == nil)
    }

    @Test("a point in time is shown in the local zone, in which a day begins too")
    func instants() throws {
        let midnight = try SinceOption.seconds("2026-01-01", now: 0)
        let local = LocalTime(midnight)
        #expect(midnight + local.offsetSeconds == 1_767_225_600)
        #expect(
            TimeText.instant(wallMilliseconds: midnight * 1000 + 1050)
                == "2026-01-01 00:00:01.050 \(local.zone)"
        )
        #expect(try SinceOption.seconds("today", now: midnight + 86_399) == midnight)
        #expect(try SinceOption.seconds("yesterday", now: midnight + 86_400) == midnight)
        #expect(TimeText.localized("at 2026-01-01T00:00:00Z: Z") == "at \(TimeText.second(1_767_225_600)): Z")
    }

    @Test("a step is shown once, although its figures change")
    func steps() throws {
        var bar = ProgressBar(try Output.parse(["--json"]))
        let texts = ["waits for 0.9 s", "waits for 1 s", "joins", "waits for 12.1 s"]
        let shown = texts.filter { bar.show(step: $0, done: 1, of: 4) }
        #expect(shown == ["waits for 0.9 s", "joins"])
    }

    @Test("vm set takes names, and then settings")
    func namesAndSettings() {
        #expect((try? VMSet.parse(["a", "b", "order=1", "ready="])) != nil)
        for words in [["a", "b"], ["order=1"], ["a", "order=1", "b"]] {
            #expect((try? VMSet.parse(words)) == nil)
        }
    }

    @Test("columns are as wide as their widest cell, and the last one has no blanks behind it")
    func table() {
        var table = TextTable(["A", "LONG HEAD", "END"])
        table.add([.init("longer"), .init("x"), .init("")])
        #expect(table.text(Ink(isColoured: false), indent: "  ") == "  A       LONG HEAD  END\n  longer  x")
    }

    @Test("a generation is shown as a UUID, leading zeros and all")
    func poolID() {
        let generation = PoolGeneration(0x0123_4567_89ab_4def_8123_4567_89ab_cdef)
        #expect(generation.uuid == "01234567-89ab-4def-8123-456789abcdef")
        #expect(PoolGeneration(1).uuid == "00000000-0000-0000-0000-000000000001")
    }

    @Test(
        "a size of memory is read with its unit",
        arguments: [
            ("512", 512), ("512MiB", 512), ("4GiB", 4096), ("4 GiB", 4096), ("0", nil), ("4TB", nil),
            ("", nil),
            ("-1", nil), ("1.5GiB", nil),
        ] as [(String, Int?)]
    )
    func memory(text: String, mebibytes: Int?) { #expect(MemorySize(argument: text)?.mebibytes == mebibytes) }

    @Test("the settings of vm protect are rows of the table of VM settings, and wrong ones are refused")
    func settings() throws {
        func parse(_ words: String) throws {
            _ = try VMProtect.parse(words.split(separator: " ").map(String.init))
        }
        try parse("db --set ha-restart-priority=none --set order=-1 --set start-delay=2min --set memory=1GiB")
        for wrong in ["ha-restart-priority=sometimes", "start-delay=1h", "order", "colour=red"] {
            #expect(throws: (any Error).self) { try parse("db --set \(wrong)") }
        }
    }

    @Test("every exit status has its own number and is in the help")
    func exitStatuses() {
        #expect(Set(ExitStatus.allCases.map(\.rawValue)).count == ExitStatus.allCases.count)
        for status in ExitStatus.allCases { #expect(ExitStatus.help.contains(status.meaning)) }
    }

    @Test("a daemon that does not run, a wrong user and a refusal end with different statuses")
    func failures() {
        let gone = AdminClientError.cannotConnect(
            path: "/run/x.sock",
            reason: "connect: No such file or directory"
        )
        let denied = AdminClientError.forbidden(path: "/run/x.sock")
        let refused = AdminClientError.refused(AdminFailure(.guestsRun, "2 guests run here"))
        let unknown = AdminClientError.refused(AdminFailure(.unknownHost, "no host lab9"))
        #expect(CommandFailure(gone, server: .daemon).status == .unreachable)
        #expect(CommandFailure(gone, server: .daemon).message.contains("systemctl start holdfastd"))
        #expect(CommandFailure(gone, server: .manager).message.contains("systemctl start holdfast-manager"))
        #expect(CommandFailure(denied, server: .daemon).status == .forbidden)
        #expect(CommandFailure(refused, server: .daemon).status == .refused)
        let line = CommandFailure(refused, server: .daemon).line(isJSON: true)
        #expect(line == #"{"error":{"code":"guests-run","message":"2 guests run here"}}"#)
        #expect(CommandFailure(.timedOut, "late").code == "timed-out")
        #expect(CommandFailure(refused, server: .daemon).message == "2 guests run here")
        #expect(CommandFailure(unknown, server: .daemon).status == .missing)
    }

    @Test("the levels of events are ordered")
    func levels() {
        #expect(EventLevelOption.allCases == EventLevelOption.allCases.sorted())
        #expect(EventLevelOption.warning < .error)
    }
}
