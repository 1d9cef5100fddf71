import FailoverPlanner
import ManagerAPI
import PoolModel
import RuntimeFakes
import Testing

@testable import ManagerCore

@Suite("Operators' requests")
struct RequestTests {
    @Test("a stopped VM stays off, and starts again when asked")
    func stopAndStart() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        #expect(pool.ask(.stop(name: "db", isForced: false), with: &decider)?.isAccepted == true)
        pool.end("db", outcome: .stopped)
        pool.decide(&decider)
        pool.decide(&decider)
        #expect(pool.place("db") == nil)
        #expect(pool.status("db") == .off)
        #expect(pool.ask(.start(name: "db", host: 2), with: &decider)?.isAccepted == true)
        #expect(pool.place("db") == 2)
        #expect(pool.startOrder("db")?.cause == .requested)
    }

    @Test("a start that is taken back before it began ends once its host has seen that")
    func takenBack() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        pool.ask(.stop(name: "db", isForced: false), with: &decider)
        pool.decide(&decider)
        #expect(pool.place("db") == 1)
        pool.reports[1]?.seen = pool.record.version
        pool.decide(&decider)
        #expect(pool.place("db") == nil)
    }

    @Test("a request is carried out once however often it is read")
    func once() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        let request = Registration.sample(name: "db", memoryMiB: 10, definition: "x")
        pool.reports[1]?.requests = [HostRequest(id: "a", by: "me", kind: request)]
        pool.decide(&decider)
        pool.decide(&decider)
        #expect(pool.record.answers.count == 1)
        #expect(pool.record.answers.first?.isAccepted == true)
        #expect(pool.record.history.entries.filter { $0.kind == .request }.count == 1)
        pool.reports[1]?.requests = []
        pool.decide(&decider)
        #expect(pool.record.answers.isEmpty)
    }

    @Test("answers that were seen make room for the next one, however many there are")
    func room() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.record.answers = (0..<64).map { HostAnswer(id: "old\($0)", isAccepted: true, text: "") }
        let request = Registration.sample(name: "db", memoryMiB: 10, definition: "x")
        #expect(pool.ask(request, with: &decider)?.isAccepted == true)
        #expect(pool.record.answers.count == 1)
    }

    @Test("the answer to a start or a stop reports what the VM does already")
    func alreadySo() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        func text(_ kind: any Request) -> String? { pool.ask(kind, with: &decider)?.text }
        #expect(text(.start(name: "db", host: 1)) == "it runs on lab2 already")
        #expect(
            text(.start(name: "db", host: 2))
                == "it runs on lab2 already; 'holdfast vm migrate db --host lab3' moves it"
        )
        #expect(
            text(PoolSettingsChange(["stop-grace": "0"])) == "stop-grace = 0s is not in 1s ... 1200s"
        )
        #expect(text(PoolSettingsChange(["stop-grace": "10min"])) == "changed")
        let stop = StopRequest(name: "db", isForced: false)
        #expect(text(stop) == "it is asked to stop, is stopped after 600 s, and stays off")
        #expect(text(.start(name: "db", host: nil))?.hasPrefix("it is still being stopped on lab2") == true)
        #expect(text(stop) != "it is off already")
        pool.end("db", outcome: .stopped)
        pool.decide(&decider)
        #expect(text(stop) == "it is off already")
    }

    @Test("what cannot be done is refused with the reason")
    func refusals() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", with: &decider)
        func text(_ kind: any Request) -> String {
            guard let answer = pool.ask(kind, with: &decider), !answer.isAccepted else { return "accepted" }
            return answer.text
        }
        var bad = Registration.sample(name: "db", memoryMiB: 10, definition: "x")
        #expect(text(bad).contains("there is a VM 'db' already"))
        bad.name = "a\nb"
        #expect(text(bad).contains("is not a valid VM name"))
        bad.name = "../etc"
        #expect(text(bad).contains("is not a valid VM name"))
        (bad.name, bad.spec.memoryMiB) = ("ok", 0)
        #expect(text(bad).contains("memory = 0MiB is not in"))
        (bad.spec.memoryMiB, bad.definition) = (1, String(repeating: "x", count: 800_000))
        #expect(text(bad).contains("at most 786432"))
        (bad.definition, bad.needs) = ("x", GuestNeeds())
        #expect(text(bad).contains("has no UUID"))
        #expect(text(RemoveRequest(name: "db")).contains("is on; stop it first"))
        #expect(text(.start(name: "none", host: nil)).contains("there is no VM 'none'"))
        #expect(pool.ask(RemoveRequest(name: "none"), with: &decider)?.code == "unknown-vm")
        #expect(pool.ask(RemoveRequest(name: "db"), with: &decider)?.code == nil)
        #expect(text(.start(name: "db", host: 9)).contains("there is no host in row 9"))
        let settings = VMSettingsChange(name: "db", settings: ["start-delay": "61min"])
        #expect(text(settings).contains("start-delay = 3660s is not in 0s ... 3600s"))
    }

    @Test("a full record refuses further VMs and says so")
    func full() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        var refused: String?
        // Chance does not compress.
        var chance = SeededGenerator(seed: 1)
        let letters = Array("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789")
        for index in 0..<20 where refused == nil {
            let request = Registration.sample(
                name: "m\(index)",
                memoryMiB: 1,
                definition: String((0..<30_000).map { _ in letters.randomElement(using: &chance) ?? "a" })
            )
            let answer = pool.ask(request, with: &decider)
            if answer?.isAccepted == false { refused = answer?.text }
        }
        #expect(refused?.contains("the pool record is full") == true)
    }

    @Test("settings change alone, and a removed VM is forgotten with its definition")
    func setAndRemove() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        let settings = VMSettingsChange(
            name: "db",
            settings: ["ha-restart-priority": "best-effort", "order": "3"]
        )
        pool.ask(settings, with: &decider)
        #expect(pool.record.vm("db")?.spec.priority == .bestEffort)
        #expect(pool.record.vm("db")?.spec.order == 3)
        #expect(pool.record.vm("db")?.spec.memoryMiB == 100)
        pool.ask(.stop(name: "db", isForced: true), with: &decider)
        pool.end("db", outcome: .stopped)
        pool.decide(&decider)
        #expect(pool.ask(RemoveRequest(name: "db"), with: &decider)?.isAccepted == true)
        #expect(pool.record.vms.isEmpty)
        #expect(pool.record.definitions.isEmpty)
    }
}
