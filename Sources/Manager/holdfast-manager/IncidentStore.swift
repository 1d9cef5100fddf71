import Config
import LinuxPlatform
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel

/// Feeds the incident book with what the monitor sees, and hands its incidents to the courier.
struct IncidentStore {
    private let sender: AlertSender
    /// Keeps the mark for the next manager.
    ///
    /// It is in the run directory, where a hanging disk cannot block it.
    private let file: OwnFile
    private var book: IncidentBook
    private var ledgerCount: UInt64?

    init(settings: DaemonSettings, sender: AlertSender) {
        self.sender = sender
        file = OwnFile(directory: settings.paths.runDirectory, name: "incident", kind: "holdfast-incident 1")
        var mark: IncidentMark?
        if let pairs = try? file.read(), let id = pairs["id"],
            let opened = pairs["opened"].flatMap({ Int64($0) })
        {
            mark = IncidentMark(
                id: id,
                openedWallSeconds: opened,
                level: pairs["level"] ?? "",
                title: pairs["title"] ?? ""
            )
        }
        book = IncidentBook(host: settings.host.name, inherited: mark)
    }

    var mark: IncidentMark? { book.mark }

    /// `problems` is nil if this host cannot judge the pool.
    ///
    /// `events` are the alerts that are new.
    mutating func look(
        _ view: ManagerView,
        problems: [Problem]?,
        events: [PoolAlert],
        speaks: Bool,
        now: MonotonicInstant
    ) {
        let settings = sender.settings
        guard !settings.receivers.isEmpty || book.mark != nil else { return ledgerCount = nil }
        let (former, wallSeconds) = (book.mark, WallClock.secondsSince1970)
        var role = IncidentBook.Role.undecided
        if speaks, let problems {
            role = .sender(problems)
        } else if let liveset = view.liveset, liveset.isMember, let master = liveset.master,
            master != liveset.own,
            let facts = view.core?.payloads[master]?.report.facts
        {
            role = .follower(facts.incident)
        }
        let notes = events.filter { !$0.kind.isProblem }.map {
            IncidentNote(wallSeconds: wallSeconds, text: $0.sentence)
        }
        book.look(
            role,
            notes: notes + restarts(view),
            resolveAfter: settings.resolveAfter,
            now: now,
            wallSeconds: wallSeconds
        )
        sender.take(book.incidents, isSender: speaks && problems != nil)
        if book.mark != former { save() }
    }

    /// The new lines of the ledger that say what became of the VMs of a lost host.
    private mutating func restarts(_ view: ManagerView) -> [IncidentNote] {
        guard let record = view.core?.newestRecord else { return [] }
        defer { ledgerCount = record.ledger.count }
        guard let known = ledgerCount, known < record.ledger.count else { return [] }
        return record.ledger.entries.compactMap { line in
            guard line.number > known, let vm = record.vm(line.vm) else { return nil }
            if line.kind == .running, vm.startOrders.first?.proofs.isEmpty == false {
                let times = line.recovery.map { ", \($0.sentence)" } ?? ""
                return IncidentNote(wallSeconds: line.wallSeconds, text: "\(line.vm) \(line.text)\(times)")
            }
            guard line.kind == .leftOff, vm.release?.cause == .hostLost else { return nil }
            return IncidentNote(wallSeconds: line.wallSeconds, text: "\(line.vm): \(line.text)")
        }
    }

    /// If this fails, the next manager opens a new incident for the same problems.
    private func save() {
        guard let mark else {
            try? SmallFile.remove(file.path)
            return
        }
        let pairs = [
            ("id", mark.id), ("opened", "\(mark.openedWallSeconds)"), ("level", mark.level),
            ("title", mark.title),
        ]
        try? file.write(
            pairs.map { ($0, String(decoding: $1.utf8.prefix(300).filter { $0 >= 0x20 }, as: UTF8.self)) }
        )
    }
}
