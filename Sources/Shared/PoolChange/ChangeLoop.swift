package import LivesetEngine
package import PoolModel

/// One host's part in changes of the pool configuration: it follows, answers and proposes.
///
/// A host proposes a configuration by writing it to the statefile. Every member stores it, tests it and
/// answers. If all agree, the proposer's engine has a view name it ([CONF-1]). The master proposes the later
/// steps of a change and the joins of new hosts. An idle loop does no I/O; a knock or a new view wakes it.
package final class ChangeLoop {
    /// The newest decided configuration that this host has applied.
    package private(set) var current: PoolConfiguration
    let own: HostIndex
    let port: any ChangePort
    package var mutation = Mutation()

    /// Whether `current` is fully in force in this run.
    private var isInForce = true
    /// The tokens to which this run has sealed its copy of `current`; nil if it has written none.
    private var sealedTo: [JoinToken]?
    /// Whether this host's copy is on the statefile, and no expired token can open it.
    private var isPublished: Bool { sealedTo == current.openTokens(at: port.wallSeconds) }
    /// This host has written its note, and not yet read it back; a waiting host may depend on it alone.
    private var isNoteUnconfirmed = false
    private var answers: [UInt32: String] = [:]
    private var examined: [UInt32: PoolConfiguration] = [:]
    private var attentiveUntil = MonotonicInstant.distantPast
    /// Why `current` cannot be followed or published; nil if nothing is wrong.
    package private(set) var error: String?

    var offer: Offer?
    /// Requests that wait for their turn, and the id of the configuration that each was made for.
    var queue: [(request: ChangeRequest, basis: UInt32?, until: MonotonicInstant)] = []
    /// The newest refusals, oldest first.
    package internal(set) var refusals: [(ticket: String, text: String, isJoin: Bool, isTemporary: Bool)] = []
    /// As in `ChangeNote`.
    var temporary: Set<UInt32> = []
    /// The beat of each request to join when it was last read.
    var beats: [String: Int] = [:]
    /// By ticket: the newest beat of each join that this host has queued, and when it was first read.
    var openJoins: [String: (beat: Int, at: MonotonicInstant)] = [:]
    /// When a member last put the open step in force, and how many had done so.
    var progress: (count: Int, at: MonotonicInstant)?
    var nextStepAt = MonotonicInstant.distantPast

    package init(_ current: PoolConfiguration, own: HostIndex, port: any ChangePort) {
        (self.current, self.own, self.port) = (current, own, port)
    }

    /// Runs one turn and returns the latest time for the next.
    package func turn(now: MonotonicInstant) -> MonotonicInstant {
        if port.consumeKnock() { attentiveUntil = now + .seconds(2) }
        guard let status = port.status() else { return now + .milliseconds(100) }
        if status.newestConfiguration != current.id, let next = port.stored(status.newestConfiguration) {
            adopt(next)
        }
        let standing = ChangeStanding(status, current)
        let isBusy = offer != nil || now < attentiveUntil
        let isBehind = status.newestConfiguration != current.id
        var isUnpublished: Bool { !isPublished || isNoteUnconfirmed }
        let rows =
            status.isMember ? max(current.rowsUsed, (current.joinRows.last ?? 0) + 1) : current.hostCapacity
        if isBusy || isBehind || isUnpublished || !status.isMember, let notes = port.readNotes(rowCount: rows)
        {
            catchUp(status, notes)
            if let standing {
                answer(notes, voters: standing.voters)
                if standing.leader == own { acceptJoins(notes, now: now) }
            }
            pursueOffer(notes, status, now: now)
            updateNote(found: notes[own.row])
        } else if !isBusy {
            port.endExaminations(except: [])
        }
        dropAbandonedJoins(now: now)
        expire(now: now)
        settle(status)
        makeOffer(status, now: now)
        if isBusy || offer != nil { return now + .milliseconds(max(50, 8 * current.hosts.count)) }
        if !status.isMember { return now + .milliseconds(queue.isEmpty && current.work == nil ? 1000 : 250) }
        let isOpen =
            isBehind || isUnpublished || current.work != nil || current.recovery?.isOpen == true
            || !status.peers[own].hasSettled
        if isOpen || !queue.isEmpty { return now + .milliseconds(250) }
        let expiry = sealedTo?.map(\.expiresAt).min()
        return expiry.map { now + .seconds(Double(min(max($0 - port.wallSeconds, 1), 3600))) }
            ?? .distantFuture
    }

    // MARK: Following

    private func adopt(_ next: PoolConfiguration) {
        guard next.epoch > current.epoch else { return }
        guard !next.vacant.contains(own) else {
            // A recovery only leaves this host out until the pool is active; the next run waits for that.
            let isLeftOut = next.recovery.map { $0.isOpen && $0.off.contains(own.row) } ?? false
            return isLeftOut && !mutation.leftOutHostRetires ? port.restart() : port.retire()
        }
        do throws(ChangeRefusal) {
            isInForce = try port.apply(next)
        } catch {
            return report("the pool configuration \(next.epoch) cannot be used on this host: \(error.text)")
        }
        (current, sealedTo, progress, error) = (next, nil, nil, nil)
        (answers, examined, nextStepAt) = ([:], [:], .distantPast)
        port.log("the pool configuration \(next.epoch) is decided: \(next.summary)")
    }

    func report(_ text: String) {
        if text != error { port.log(text) }
        error = text
    }

    /// Fetches a decided configuration that this host was not asked about.
    private func catchUp(_ status: EngineStatus, _ notes: [Int: FoundNote]) {
        switch notes.newest(after: current.epoch, fetch: { port.fetch(row: $0, isDecided: true) }) {
        case .found(let next): adopt(next)
        case .excluded: if !status.isMember { port.retire() }
        case .nothing:
            // Look among the proposals too: every member may have stopped between the decision and its
            // publication.
            let wanted = status.newestConfiguration
            for (row, found) in notes where found.note.offer == wanted && wanted != current.id {
                if case .found(let next) = port.fetch(row: row, isDecided: false), next.id == wanted {
                    adopt(next)
                }
            }
        }
    }

    /// Tells the engine that `current` is in force, or restarts the daemon at this host's turn.
    private func settle(_ status: EngineStatus) {
        guard status.peers[own].configuration != current.id else { return }
        guard !isInForce else { return _ = port.request(.configured(current.id)) }
        guard status.isMember else {
            // A host that has left stays out until its next start, which uses the new configuration.
            if [.empty, .joining, .quarantined, .disabled].contains(status.phase) {
                port.restart()
            }
            return
        }
        let earlier = status.view.members.filter { $0 < own }
        // Do not restart while a portal is down or a removed host is in the view. A new daemon knows only the
        // certificates that a view carries ([CONF-6]).
        guard !port.isPortalDown || mutation.restartIntoLateWriteWait else { return }
        let keepsCertificates = status.view.removed.isEmpty || mutation.restartForgetsCertificate
        if status.view.configuration == current.id, status.isCalm, keepsCertificates,
            earlier.allSatisfy({ status.peers[$0].hasSettled })
        {
            port.restart()
        }
    }

    // MARK: Answering

    private func answer(_ notes: [Int: FoundNote], voters: HostSet) {
        var open: Set<UInt32> = []
        let members = current.hosts.filter { voters.contains(HostIndex($0.row)) }.map(\.name)
        for host in voters {
            let found = notes[host.row].flatMap { $0.isAuthentic ? $0.note.offer : nil }
            guard let id = host == own ? offer?.configuration.id : found, id != current.id else { continue }
            open.insert(id)
            guard let proposed = proposal(id, of: host) else { continue }
            switch port.examine(proposed, members: members) {
            case .pending: break
            case .fit: answers[id] = ""
            case .unfit(let refusal):
                answers[id] = String(refusal.text.prefix(400))
                if refusal.isTemporary { temporary.insert(id) }
            }
        }
        answers = answers.filter { open.contains($0.key) }
        temporary.formIntersection(open)
        examined = examined.filter { open.contains($0.key) }
        port.endExaminations(except: open)
    }

    private func proposal(_ id: UInt32, of host: HostIndex) -> PoolConfiguration? {
        if host == own { return offer?.configuration }
        if examined[id] == nil, case .found(let found) = port.fetch(row: host.row, isDecided: false),
            found.id == id
        {
            examined[id] = found
        }
        return examined[id].flatMap { $0.parent == current.id ? $0 : nil }
    }

    /// The answer of a member to a proposal; nil if it has given none.
    func answer(of host: HostIndex, to id: UInt32, _ notes: [Int: FoundNote]) -> String? {
        host == own ? answers[id] : notes[host.row].flatMap { $0.isAuthentic ? $0.note.answers[id] : nil }
    }

    /// Brings this host's records up to date; that also repairs what a late write has undone.
    private func updateNote(found: FoundNote?) {
        if !isPublished || found?.note.epoch != current.epoch {
            let tokens = current.openTokens(at: port.wallSeconds)
            do throws(ChangeRefusal) { try port.publish(current, isDecided: true) } catch {
                return report("this host cannot write the pool configuration: \(error.text)")
            }
            (sealedTo, error) = (tokens, nil)
        }
        var note = ChangeNote()
        (note.epoch, note.offer, note.answers) = (current.epoch, offer?.configuration.id, answers)
        note.temporary = temporary.isEmpty ? nil : temporary
        for refusal in refusals.filter(\.isJoin).suffix(4) { note.refusals[refusal.ticket] = refusal.text }
        isNoteUnconfirmed = found?.isAuthentic != true || found?.note != note
        if isNoteUnconfirmed { port.write(note) }
    }
}

extension EngineStatus {
    /// Whether this host is a member of an active pool.
    package var isMember: Bool { (phase == .member || phase == .leaving) && view.state == .active }

    /// Whether nothing is being recovered and every member shows recent signs of life on both channels.
    ///
    /// A daemon that restarts delays death certificates, so a change restarts it only in a calm pool.
    package var isCalm: Bool {
        liveset == view.members && isStorageLive
            && view.members.without(own).allSatisfy { host in
                let heard = peers[host].lastHeartbeat ?? .distantPast
                return peers[host].isStorageLive && takenAt - heard < timing.heartbeatInterval * 2
            }
    }
}

extension PoolConfiguration {
    /// The change that this configuration belongs to, and its progress.
    package var summary: String {
        guard let last = history.last else { return "the first" }
        let state = work == nil ? "done" : "in progress"
        guard let reason = last.takenBack else { return "\(last.text), by \(last.by) (\(state))" }
        return "taking back '\(last.text)' (\(state)), because \(reason)"
    }
}
