import DaemonAPI
import ManagerAPI
import ManagerCore
import PoolModel
import Testing

func problem(_ subject: String, _ level: AlertLevel = .error) -> Problem {
    Problem(
        kind: "host-lost",
        alertName: "HoldfastHostLost",
        subject: subject,
        level: level,
        title: "\(subject) is lost",
        message: "\(subject) is certified dead"
    )
}

/// One host's book and one receiver, second by second.
private struct Sender {
    var book: IncidentLog
    var schedule: ReceiverSchedule
    var seconds = 0
    var isReachable = true
    var attempts: [Int] = []
    var messages: [(at: Int, incident: Incident)] = []
    var story: [String] { messages.map { "\($0.at) \($0.incident.state) \($0.incident.lasting.count)" } }

    init(_ host: String = "lab1", pace: AlertPace = AlertPace()) {
        book = IncidentLog(host: host, inherited: nil)
        schedule = ReceiverSchedule(pace, since: MonotonicInstant(nanoseconds: 0))
    }

    mutating func run(_ count: Int, _ problems: Problem...) { run(count, as: .sender(problems)) }

    mutating func run(_ count: Int, as role: IncidentLog.Role, notes: [IncidentNote] = []) {
        for step in 0..<count {
            defer { seconds += 1 }
            let now = MonotonicInstant(nanoseconds: Int64(seconds) * 1_000_000_000)
            book.look(
                role,
                notes: step == 0 ? notes : [],
                resolveAfter: .seconds(60),
                now: now,
                wallSeconds: Int64(seconds)
            )
            schedule.keep(book.incidents)
            guard let (incident, at) = schedule.next(book.incidents, now: now), at <= now else { continue }
            attempts.append(seconds)
            if isReachable {
                schedule.sent(incident, now: now)
                messages.append((seconds, incident))
            } else {
                schedule.failed(now: now)
            }
        }
    }
}

@Suite("Incidents and their messages")
struct IncidentTests {
    @Test("twenty problems are one message, one update and one end, all of the same incident")
    func oneIncident() {
        var sender = Sender()
        for count in 1...20 { sender.run(1, as: .sender((1...count).map { problem("lab\($0)") })) }
        sender.run(180, as: .sender((1...20).map { problem("lab\($0)") }))
        sender.run(600)
        #expect(sender.story == ["10 open 11", "130 open 20", "259 resolved 0"])
        #expect(Set(sender.messages.map(\.incident.id)) == ["0-lab1"])
    }

    @Test("a problem that comes and goes stays one incident")
    func flapping() {
        var sender = Sender()
        for _ in 0..<20 {
            sender.run(15, problem("lab2"))
            sender.run(15)
        }
        sender.run(60)
        #expect(Set(sender.messages.map(\.incident.id)).count == 1 && sender.messages.count == 6)
        #expect(sender.messages.last?.incident.state == .resolved)
    }

    @Test("a problem that is over before the first message is still reported, once")
    func brief() {
        var sender = Sender()
        sender.run(1, problem("lab2"))
        sender.run(300)
        #expect(sender.story == ["60 resolved 0"] && sender.messages.first?.incident.problems.count == 1)
    }

    @Test("a higher level does not wait for the update interval, and gives the title")
    func escalation() {
        var sender = Sender()
        sender.run(30, problem("lab2", .warning))
        sender.run(30, problem("lab2", .warning), problem("lab3", .critical))
        #expect(sender.story == ["10 open 1", "30 open 2"] && sender.book.mark?.title == "lab3 is lost")
    }

    @Test("a receiver hears nothing below its level, and is reminded of what lasts")
    func levelAndReminder() {
        var pace = AlertPace()
        (pace.level, pace.repeatInterval) = (.error, .seconds(1000))
        var sender = Sender(pace: pace)
        sender.run(100, problem("lab2", .warning))
        sender.run(100)
        sender.run(1100, problem("lab3"))
        #expect(sender.story == ["210 open 1", "1210 open 1"])
    }

    @Test("retries slow down to five minutes, and then one message has all the news")
    func retries() {
        var sender = Sender()
        sender.isReachable = false
        sender.run(500, problem("lab2"))
        sender.run(200, problem("lab2"), problem("lab3"))
        sender.isReachable = true
        sender.run(1000, problem("lab2"), problem("lab3"))
        #expect(
            sender.attempts == [10, 15, 25, 45, 85, 165, 325, 625, 925] && sender.story == ["925 open 2"]
        )
    }

    @Test("the last message is given up after a day, and counted")
    func givingUp() {
        var sender = Sender()
        sender.isReachable = false
        sender.run(20, problem("lab2"))
        sender.run(100)
        #expect(sender.schedule.waitingCount(sender.book.incidents) == 1 && sender.schedule.droppedCount == 0)
        sender.seconds += 86_400
        sender.run(1)
        #expect(sender.book.incidents.isEmpty && sender.schedule.droppedCount == 1)
    }

    @Test("the hourly limit delays messages, and loses no incident")
    func limit() {
        var pace = AlertPace()
        pace.messagesPerHour = 4
        var sender = Sender(pace: pace)
        for _ in 0..<6 {
            sender.run(20, problem("lab2"))
            sender.run(80)
        }
        sender.run(4000)
        #expect(sender.messages.map(\.at) == [10, 79, 110, 179, 910, 1810, 2710, 3610])
        #expect(sender.messages.count { $0.incident.state == .resolved } == 6)
    }

    @Test("the next master continues the incident, and waits for its own findings before it resolves it")
    func takeover() {
        var (first, second) = (Sender(), Sender("lab3"))
        first.run(20, problem("lab2"))
        second.run(20, as: .follower(first.book.mark))
        second.run(5, as: .undecided)
        second.run(35)
        second.run(20, problem("lab2"))
        second.run(100)
        first.run(100, as: .follower(first.book.mark))
        #expect(first.story == ["10 open 1"] && second.story == ["60 open 1", "139 resolved 0"])
        #expect(second.messages.allSatisfy { $0.incident.id == "0-lab1" && $0.incident.isContinued })
    }

    @Test("a former master closes an incident that the next one never learnt of")
    func superseded() {
        var sender = Sender()
        sender.run(20, problem("lab2"))
        sender.run(20, as: .follower(nil))
        #expect(sender.story == ["10 open 1", "20 superseded 1"] && sender.book.mark == nil)
    }

    @Test("restarts just before the first problem belong to the incident, and only the newest are kept")
    func notes() {
        var sender = Sender()
        sender.run(100, as: .sender([]), notes: [IncidentNote(wallSeconds: 0, text: "old")])
        sender.run(
            2,
            as: .sender([]),
            notes: (1...50).map { IncidentNote(wallSeconds: 100, text: "vm\($0)") }
        )
        sender.run(1, problem("lab2"))
        #expect(sender.book.open?.notes.first?.text == "vm11" && sender.book.open?.omittedNoteCount == 10)
    }
}
