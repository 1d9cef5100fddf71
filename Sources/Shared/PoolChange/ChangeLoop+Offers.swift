import LivesetEngine
package import PoolModel

/// A configuration that this host proposes.
struct Offer {
    let configuration: PoolConfiguration
    /// The request that the offer begins; nil for a later step.
    let request: ChangeRequest?
    let isUndo: Bool
    /// When the offer is withdrawn unless every member has agreed.
    let until: MonotonicInstant
    /// The view in which every member agreed; from then on only the next view tells the outcome.
    var basis: Epoch?
}

// Proposing a configuration.
extension ChangeLoop {
    /// How long the members have to agree to a proposal.
    package static let answerLimit = TimeSpan.seconds(30)
    /// How long a request waits for a recovery or another change to end.
    package static let queueLimit = TimeSpan.seconds(120)
    /// How long a change waits for the next member to put a step in force, before it is taken back.
    package static let stepLimit = TimeSpan.seconds(90)

    /// How long a request to join stays open after its host has last repeated it.
    private static let joinSilence = TimeSpan.seconds(10)

    /// Takes a request.
    ///
    /// If `basis` is given, it is refused once that configuration has been replaced.
    package func submit(_ request: ChangeRequest, basis: UInt32?, now: MonotonicInstant) {
        queue.append((request, basis, now + ChangeLoop.queueLimit))
    }

    /// The requests that are neither decided nor refused yet.
    package var openTickets: [String] { (queue.map(\.request) + [offer?.request]).compactMap { $0?.ticket } }

    /// Lets the master take each request to join that a host keeps repeating.
    func acceptJoins(_ notes: [Int: FoundNote], now: MonotonicInstant) {
        let former = beats
        beats = [:]
        for note in notes.values.filter(\.isAuthentic).map(\.note) {
            guard let ticket = note.join?.ticket, let open = openJoins[ticket], note.beat > open.beat
            else { continue }
            openJoins[ticket] = (note.beat, now)
        }
        guard offer == nil, queue.isEmpty, current.work == nil
        else {
            return
        }
        for (_, found) in notes.sorted(by: { $0.key < $1.key }) {
            guard found.isAuthentic, let request = found.note.join,
                case .join = request.request
            else { continue }
            let ticket = request.ticket
            beats[ticket] = found.note.beat
            let isOver =
                refusals.contains { $0.ticket == ticket } || current.history.contains { $0.ticket == ticket }
            if let beat = former[ticket], beat != found.note.beat, !isOver {
                submit(request, basis: nil, now: now)
                openJoins[ticket] = (found.note.beat, now)
            }
        }
    }

    /// Drops each join that its host no longer repeats, because `pool join` has given up or was interrupted.
    ///
    /// The pool would otherwise add a host that does not know of it. There is no refusal, so a host that was
    /// only slow is queued again.
    func dropAbandonedJoins(now: MonotonicInstant) {
        for (ticket, open) in openJoins where now - open.at > ChangeLoop.joinSilence {
            queue.removeAll { $0.request.ticket == ticket }
            if offer?.request?.ticket == ticket, offer?.basis == nil { offer = nil }
            if !openTickets.contains(ticket) { openJoins[ticket] = nil }
        }
    }

    /// Proposes the next step of the open change, or else the oldest request.
    func makeOffer(_ status: EngineStatus, now: MonotonicInstant) {
        guard offer == nil, let standing = ChangeStanding(status, current), !standing.isOccupied else {
            return
        }
        let waiting = Array(standing.waiting)
        if current.recovery?.isOpen == true, status.isMember {
            // The pool is active without the hosts that were off, so they may return now.
            guard standing.leader == own, waiting.isEmpty, now >= nextStepAt else { return }
            var next = current.successor
            next.work = current.work
            next.recovery?.isOpen = false
            return propose(next, request: nil, isUndo: false, now: now)
        }
        if current.work != nil, standing.missing.isEmpty {
            if standing.leader == own, now >= nextStepAt { continueWork(waitingFor: waiting, now: now) }
            return
        }
        // The open change of a disabled pool waits for the missing hosts, so they may be removed meanwhile.
        let missing = standing.missing.map { PoolChangeKind.remove(host: current.names[$0.row]) }
        let first = queue.firstIndex { current.work == nil || missing.contains($0.request.request) }
        guard waiting.isEmpty, let first else { return }
        let (request, basis, _) = queue.remove(at: first)
        do throws(ChangeRefusal) {
            guard basis == nil || basis == current.id else {
                throw ChangeRefusal(
                    "the pool configuration has changed meanwhile (\(current.summary)); try again"
                )
            }
            if !standing.missing.isEmpty, request.request.needsEveryHost {
                throw ChangeRefusal(
                    "high availability is off, so this needs every host, and \(current.list(standing.missing)) does not"
                        + " take part; restart holdfastd there, or remove the host"
                )
            }
            let next = try ChangeRule.apply(
                request,
                to: current,
                signs: HostSigns(status),
                newKey: port.newKey(),
                now: port.wallSeconds
            )
            propose(next, request: request, isUndo: false, now: now)
        } catch {
            refuse(request, error.text)
        }
    }

    private func continueWork(waitingFor waiting: [HostIndex], now: MonotonicInstant) {
        guard !waiting.isEmpty else {
            let next = current.nextStep(kept: port.recordsUnderOtherKeys)
            guard let next else { return nextStepAt = now + .seconds(1) }
            return propose(next, request: nil, isUndo: false, now: now)
        }
        if progress?.count != waiting.count { progress = (waiting.count, now) }
        guard let progress, now - progress.at > ChangeLoop.stepLimit else { return }
        undo(
            "\(current.list(waiting.prefix(1))) did not restart its daemon within \(ChangeLoop.stepLimit)",
            now: now
        )
    }

    private func undo(_ reason: String, now: MonotonicInstant) {
        guard let back = current.undoing(because: reason) else { return }
        propose(back, request: nil, isUndo: true, now: now)
    }

    private func propose(
        _ next: PoolConfiguration,
        request: ChangeRequest?,
        isUndo: Bool,
        now: MonotonicInstant
    ) {
        var next = next
        next.id = port.newID()
        offer = Offer(
            configuration: next,
            request: request,
            isUndo: isUndo,
            until: now + ChangeLoop.answerLimit
        )
        do throws(ChangeRefusal) { try port.publish(next, isDecided: false) } catch {
            withdraw(error.text, now: now)
        }
    }

    /// Collects the answers, and asks the engine for the view once every member has agreed.
    func pursueOffer(_ notes: [Int: FoundNote], _ status: EngineStatus, now: MonotonicInstant) {
        guard let offer else { return }
        let next = offer.configuration
        guard next.parent == current.id else {
            self.offer = nil
            // Another change came first. The request is judged again, unless it replaces all settings.
            guard let request = offer.request,
                !current.history.contains(where: { $0.ticket == request.ticket })
            else { return }
            let basis: UInt32? = if case .settings = request.request { next.parent } else { nil }
            return submit(request, basis: basis, now: now)
        }
        guard status.newestConfiguration == current.id else { return }
        let standing = ChangeStanding(status, current)
        if offer.basis == status.newestEpoch {
            // The knock keeps the members' test sockets open until the view is decided.
            return port.knock()
        }
        self.offer?.basis = nil
        guard let standing else { return withdraw("this host is no longer a member", now: now) }
        if case .join? = offer.request?.request, let ticket = offer.request?.ticket {
            // Drop the offer if the leader has changed or a host has refused the join. A new leader takes the
            // request up itself, and the joining host believes its refusal.
            let isRefused = notes.values.contains { $0.isAuthentic && $0.note.refusals[ticket] != nil }
            guard standing.leader == own, !isRefused else { return self.offer = nil }
        }
        let answers = standing.voters.subtracting(status.isMember ? HostSet() : gone(in: next)).map {
            ($0, answer(of: $0, to: next.id, notes))
        }
        if let (host, reason) = answers.first(where: { $0.1?.isEmpty == false }), let reason {
            let text = "\(current.list([host])) cannot use it: \(reason)"
            let passing = host == own ? temporary : notes[host.row]?.note.temporary
            withdraw(text, isTemporary: passing?.contains(next.id) == true, now: now)
            if offer.request == nil, !offer.isUndo { undo(text, now: now) }
            return
        }
        let silent = answers.filter { $0.1 == nil }.map(\.0)
        if !silent.isEmpty, now > offer.until {
            let limit = ChangeLoop.answerLimit
            return withdraw(
                "\(current.list(silent)) did not answer within \(limit); see 'holdfast status'",
                now: now
            )
        }
        guard silent.isEmpty else { return port.knock() }
        decide(offer, standing, status, now: now)
    }

    /// The rows whose present host is not in `next`.
    private func gone(in next: PoolConfiguration) -> HostSet {
        current.hosts.filter { !next.contains($0) }.reduce(HostSet()) {
            $0.union(HostSet(HostIndex($1.row)))
        }
    }

    private func decide(
        _ offer: Offer,
        _ standing: ChangeStanding,
        _ status: EngineStatus,
        now: MonotonicInstant
    ) {
        let (next, gone) = (offer.configuration, gone(in: offer.configuration))
        guard status.unproved.intersection(gone).isEmpty else {
            return withdraw("\(current.list(gone)) has joined the pool again", now: now)
        }
        let change = ConfigurationChange(
            basis: standing.epoch,
            id: next.id,
            vacant: next.vacant,
            replaced: gone,
            isUndo: offer.isUndo
        )
        if port.request(.configure(change)) { self.offer?.basis = standing.epoch }
    }

    /// Gives up on requests that have waited too long, even while the statefile cannot be read.
    func expire(now: MonotonicInstant) {
        if let offer, offer.basis == nil, now > offer.until + ChangeLoop.answerLimit {
            withdraw("this host cannot read the statefile", now: now)
        }
        while let first = queue.first, now > first.until {
            queue.removeFirst()
            let cause =
                current.work == nil ? "the pool was not ready for a change" : "another change was under way"
            refuse(first.request, "\(cause) for \(ChangeLoop.queueLimit); see 'holdfast status'")
        }
    }

    private func withdraw(_ reason: String, isTemporary: Bool = false, now: MonotonicInstant) {
        guard let offer else { return }
        (self.offer, nextStepAt) = (nil, now + .seconds(5))
        guard let request = offer.request else {
            return report("the next step of a change of the pool configuration has to wait: \(reason)")
        }
        refuse(request, reason, isTemporary: isTemporary)
    }

    private func refuse(_ request: ChangeRequest, _ reason: String, isTemporary: Bool = false) {
        let isJoin = if case .join = request.request { true } else { false }
        refusals = (refusals + [(request.ticket, reason, isJoin, isTemporary)]).suffix(16)
        port.log("'\(request.text)', asked by \(request.by), is refused and nothing is changed: \(reason)")
    }
}
