public import ByteFormat
public import HeartbeatWire
public import LivesetEngine
public import PoolModel

/// Feeds datagrams, rounds, answers and time to the engine, and executes its orders strictly in sequence.
///
/// One turn processes inputs from other threads (at most 16 per producer), a completed round, at most 64
/// datagrams, and a tick if one is due. The clock is read *after* each piece of evidence is received
/// ([TIME-4]). Excess input waits for the next turn. The loop never catches up on missed ticks.
///
/// The loop's thread, or a simulator, calls `begin()` once and then `turn()` repeatedly. Between turns the
/// caller sleeps until the returned instant, a wake or a readable socket. A turn is a series of acts. A
/// simulator may call `act()` directly and pause the thread between acts. No turn blocks or allocates.
public struct EngineLoop<
    Clock: HostClock & ~Copyable,
    Transport: HeartbeatTransport & ~Copyable,
    Links: LinkPort & ~Copyable,
    Rounds: RoundPort & ~Copyable,
    Sink: OrderSink & ~Copyable,
    Authenticator: MessageAuthenticator & ~Copyable
>: ~Copyable {
    var engine: Engine
    var orders: Orders
    var verifier: HeartbeatVerifier
    var authenticator: Authenticator
    let clock: Clock
    private var transport: Transport
    var links: Links
    private var rounds: Rounds
    private var sink: Sink
    private let link: EngineLink
    private let fenceAnswers: Ring<EngineInput>
    var recorder: FlightRecorder?

    var receiveBuffer: AlignedBuffer
    private var sendBuffer: AlignedBuffer
    private var heartbeat: Heartbeat
    var linkState: LinkState
    private var unpersisted: PersistedIncarnation?
    private var nextTick = MonotonicInstant.distantPast
    private var nextPublication = MonotonicInstant.distantPast
    private var hasNews = false
    private var statistics = EngineLoopStatistics()
    private var watch = EngineWatch()
    private let publicationInterval: TimeSpan
    private let publishesStatus: Bool

    private var stage = Stage.start
    private var turnStartedAt = MonotonicInstant.distantPast
    /// The input source being read: the failed write, the fence loop's ring, then each producer's ring.
    private var inbox = 0
    /// How many more items the current stage may process.
    private var allowance = 0
    private var mayHaveMore = false
    /// The index of the next order to execute.
    private var place = 0
    /// The ticket that is answered once the step's orders are carried out.
    private var reply: Reply?

    private enum Stage: UInt8, BitwiseCopyable {
        case start, inputs, links, lostLinks, round, datagrams, tick, end
    }

    private struct Reply: BitwiseCopyable {
        var ticket: UInt64
        var answer: RequestAnswer
        var takenAt: MonotonicInstant
    }

    private static var datagramsATurn: Int { 64 }
    private static var inputsATurn: Int { 16 }

    /// Creates a loop around `engine`.
    ///
    /// `fenceAnswers` is `FenceLink.answers`. With `hasPingTargets`, `netOK` waits for the ping targets to
    /// answer. The status is published every `publicationInterval` and with each announcement. A driver that
    /// calls `status()` directly can turn `publishesStatus` off. A `recorder` records every engine step.
    public init(
        engine: consuming Engine,
        verifier: consuming HeartbeatVerifier,
        authenticator: consuming Authenticator,
        clock: consuming Clock,
        transport: consuming Transport,
        links: consuming Links,
        rounds: consuming Rounds,
        sink: consuming Sink,
        link: EngineLink,
        fenceAnswers: Ring<EngineInput>,
        hasPingTargets: Bool,
        publicationInterval: TimeSpan = .milliseconds(200),
        publishesStatus: Bool = true,
        recorder: consuming FlightRecorder? = nil
    ) {
        let own = engine.settings.own
        orders = Orders(own: own)
        heartbeat = Heartbeat(sender: own, incarnation: .none)
        // One byte more than the largest heartbeat, so that a longer datagram is seen to be longer.
        receiveBuffer = AlignedBuffer(minimumByteCount: verifier.codec.largestBytes + 1)
        sendBuffer = AlignedBuffer(minimumByteCount: verifier.codec.largestBytes)
        linkState = LinkState(carriers: nil, pingTargets: hasPingTargets ? nil : true, reported: nil)
        self.engine = engine
        self.verifier = verifier
        self.authenticator = authenticator
        self.clock = clock
        self.transport = transport
        self.links = links
        self.rounds = rounds
        self.sink = sink
        self.link = link
        self.fenceAnswers = fenceAnswers
        self.publicationInterval = publicationInterval
        self.publishesStatus = publishesStatus
        self.recorder = recorder
    }

    /// The engine's first step; the first turn begins with its orders.
    public mutating func begin() {
        let now = clock.now()
        recorder?.begin(at: now, before: &engine)
        engine.begin(now: now, into: &orders)
        recorder?.close(orders)
        nextTick = now + engine.tickInterval
        publish(now: now)
    }

    // MARK: turns

    /// Runs one turn and returns the latest time for the next.
    public mutating func turn() -> MonotonicInstant {
        while true {
            if let end = act() { return end }
        }
    }

    /// Runs one act: executes one order, or processes inputs until one produces orders.
    ///
    /// Returns the latest time for the next turn once this turn is over; otherwise nil.
    public mutating func act() -> MonotonicInstant? {
        if place < orders.list.count {
            place += 1
            carryOut(at: place - 1)
            return nil
        }
        endStep()
        repeat {
            if let end = advance() { return end }
        } while orders.list.isEmpty && reply == nil
        return nil
    }

    /// Lends the next order and the buffer with its payload; nil if the next act processes inputs.
    public borrowing func withOrderAtHand<Result>(_ body: (Order, borrowing Orders) -> Result) -> Result? {
        place < orders.list.count ? body(orders.list[place], orders) : nil
    }

    /// The engine's current status, for the loop's driver.
    public borrowing func status() -> EngineStatus { engine.status(now: clock.now()) }

    /// The loop's current statistics, for its driver.
    public borrowing func currentStatistics() -> EngineLoopStatistics {
        var statistics = statistics
        (statistics.heartbeats, statistics.figures) = (verifier.counters, watch.figures)
        statistics.takenAt = clock.now()
        return statistics
    }

    /// Ends a step after all its orders are executed, and sends any pending reply.
    private mutating func endStep() {
        orders.removeAll()
        place = 0
        guard let reply else { return }
        self.reply = nil
        publish(now: reply.takenAt)
        let publication = link.status.publicationCount
        link.answer(EngineAnswer(ticket: reply.ticket, answer: reply.answer, publication: publication))
    }

    /// Processes the next input or moves to the next stage; the result is as for `act`.
    private mutating func advance() -> MonotonicInstant? {
        switch stage {
        case .start:
            turnStartedAt = clock.now()
            (inbox, allowance) = (0, 1)
            stage = .inputs
        case .inputs:
            if let input = nextInput() { handle(input) } else { stage = .links }
        case .links:
            stage = .lostLinks
            applyLinks()
        case .lostLinks:
            stage = .round
            reportLostLinks()
        case .round:
            allowance = Self.datagramsATurn
            stage = .datagrams
            applyRound()
        case .datagrams:
            receiveDatagram()
        case .tick:
            stage = .end
            tickIfDue()
        case .end:
            stage = .start
            return endTurn()
        }
        return nil
    }

    private mutating func endTurn() -> MonotonicInstant {
        let end = clock.now()
        statistics.turnCount &+= 1
        statistics.longestTurn = max(statistics.longestTurn, end - turnStartedAt)
        if hasNews || end >= nextPublication { publish(now: end) }
        return mayHaveMore ? end : min(nextTick, nextPublication)
    }

    /// Replaces the keys, for a simulator; a daemon's authenticator follows a rotation by itself.
    public mutating func use(_ authenticator: consuming Authenticator) { self.authenticator = authenticator }

    /// The transport, for the shell that watches its sockets.
    public borrowing func withTransport<Result>(_ body: (borrowing Transport) -> Result) -> Result {
        body(transport)
    }

    // MARK: evidence

    private mutating func receiveDatagram() {
        mayHaveMore = allowance == 0
        var received: ReceivedDatagram?
        if allowance > 0 {
            receiveBuffer.withMutableBytes { bytes in received = transport.receive(into: &bytes) }
        }
        guard let received else {
            stage = .tick
            return
        }
        allowance -= 1
        admit(received)
    }

    private mutating func admit(_ received: ReceivedDatagram) {
        // A truncated datagram is longer than the largest heartbeat, so the verifier counts it as too long.
        let byteCount = min(received.byteCount, receiveBuffer.byteCount)
        let verdict = receiveBuffer.withBytes(in: 0..<byteCount) { bytes in
            verifier.admit(
                bytes,
                from: received.addressOwner,
                into: &heartbeat,
                authenticator: &authenticator
            )
        }
        let now = clock.now()
        switch verdict {
        case .accepted:
            watch.heard(heartbeat.sender, as: heartbeat.incarnation, now: now)
            if let sentAt = engine.sendTime(of: heartbeat, now: now) {
                watch.answered(by: heartbeat.sender, as: heartbeat.incarnation.number, at: sentAt)
            }
            if let reason = heartbeat.fence { watch.heard(heartbeat.sender, fencing: reason, now: now) }
            recordHeard(heartbeat.sender, received.network, now: now)
            recorder?.record(heartbeat, at: now, before: &engine)
            engine.heartbeatReceived(heartbeat, now: now, into: &orders)
            recorder?.close(orders)
        case .duplicate(let host):
            recordHeard(host, received.network, now: now)
        case .rejected:
            break
        }
    }

    private mutating func recordHeard(_ host: HostIndex, _ network: Int, now: MonotonicInstant) {
        guard (0..<4).contains(network) else { return }
        let (former, interval) = (
            statistics.lastHeard[host][network], engine.settings.timing.heartbeatInterval
        )
        watch.heard(host, over: network, former: former, interval: interval, now: now)
        watch.heard(host, over: network, sequence: heartbeat.sequence)
        statistics.lastHeard[host][network] = now
    }

    private mutating func applyRound() {
        guard let result = rounds.completed() else { return }
        let now = clock.now()
        recorder?.record(result, at: now, before: &engine)
        engine.roundCompleted(result, now: now, into: &orders)
        recorder?.close(orders)
        for row in 0..<engine.settings.hostCount {
            verifier.forget(HostIndex(row), above: engine.newestNumber(of: HostIndex(row)))
        }
        // Release the result first, because the orders may start the next round.
        rounds.release()
    }

    private mutating func applyLinks() {
        if let carriers = links.observe() { linkState.carriers = carriers }
        guard let allUp = linkState.news() else { return }
        let now = clock.now()
        recorder?.recordLinks(allUp: allUp, at: now, before: &engine)
        engine.linksObserved(allUp: allUp, now: now, into: &orders)
        recorder?.close(orders)
    }

    private mutating func tickIfDue() {
        let now = clock.now()
        guard now >= nextTick else { return }
        if now - nextTick > engine.tickInterval { statistics.lateTickCount &+= 1 }
        recorder?.tick(at: now, before: &engine)
        engine.tick(now: now, into: &orders)
        recorder?.close(orders)
        nextTick = now + engine.tickInterval
    }

    // MARK: other threads

    private mutating func nextInput() -> EngineInput? {
        while inbox < 2 + EngineProducer.count {
            if allowance > 0, let input = pop(inbox) {
                allowance -= 1
                return input
            }
            inbox += 1
            allowance = Self.inputsATurn
        }
        return nil
    }

    private mutating func pop(_ inbox: Int) -> EngineInput? {
        if inbox == 0 {
            guard let record = unpersisted else { return nil }
            unpersisted = nil
            return .incarnationPersisted(record, succeeded: false)
        }
        if inbox == 1 { return fenceAnswers.pop() }
        guard let producer = EngineProducer(rawValue: UInt8(inbox - 2)) else { return nil }
        return link.next(from: producer)
    }

    private mutating func handle(_ input: EngineInput) {
        let now = clock.now()
        recorder?.record(input, at: now, before: &engine)
        switch input {
        case .incarnationPersisted(let record, let succeeded):
            engine.incarnationPersisted(record, succeeded: succeeded, now: now, into: &orders)
        case .watchdogOpened(let outcome):
            engine.watchdogOpened(outcome, now: now, into: &orders)
        case .carriersObserved(let allUp):
            linkState.carriers = allUp
        case .pingTargetsObserved(let allAnswer):
            linkState.pingTargets = allAnswer
        case .guestsObserved(let running, let isEmpty):
            engine.guestsObserved(running: running, isEmpty: isEmpty, now: now, into: &orders)
        case .guestsStopped(let proven):
            engine.guestsStopped(proven: proven, now: now, into: &orders)
        case .requested(let request, let ticket):
            let answer = engine.requested(request, now: now, into: &orders)
            reply = Reply(ticket: ticket, answer: answer, takenAt: now)
        case .statusWanted(let ticket):
            reply = Reply(ticket: ticket, answer: .accepted, takenAt: now)
        }
        recorder?.close(orders)
    }

    // MARK: orders

    private mutating func carryOut(at place: Int) {
        watch.observe(orders.list[place], now: turnStartedAt)
        switch orders.list[place] {
        case .renewLease(let end): sink.renewLease(until: end)
        case .permitIsolation(let end): sink.permitIsolation(until: end)
        case .keepGateOpen(let end): sink.keepGateOpen(until: end)
        case .broadcastHeartbeat: broadcast()
        case .startRound: rounds.start(orders.round)
        case .persist(let record): if !sink.persist(record) { unpersisted = record }
        case .openWatchdog(let timeout): sink.openWatchdog(timeout: timeout)
        case .disarm(let permit): sink.disarm(permit)
        case .selfFence(let reason): sink.selfFence(reason)
        case .fire: sink.fire()
        case .announce(let announcement):
            sink.announce(announcement)
            hasNews = true
        }
    }

    private mutating func broadcast() {
        var outgoing = orders.heartbeat
        outgoing.fence = watch.ownFence
        let byteCount = sendBuffer.withMutableBytes { bytes in
            verifier.codec.encode(outgoing, into: &bytes, authenticator: &authenticator)
        }
        let own = orders.heartbeat.sender
        for row in 0..<verifier.codec.hostCount where row != own.row {
            for network in 0..<transport.networkCount {
                sendBuffer.withBytes(in: 0..<byteCount) { bytes in
                    // The transport counts the outcome; a lost heartbeat is followed by the next.
                    _ = transport.send(bytes, to: HostIndex(row), over: network)
                }
            }
        }
    }

    // MARK: publication

    private mutating func publish(now: MonotonicInstant) {
        let hadNews = exchange(&hasNews, with: false)
        nextPublication = now + publicationInterval
        guard publishesStatus else { return }
        link.status.publish(engine.status(now: now))
        link.statistics.publish(currentStatistics())
        if hadNews { link.wakeBridge() }
    }
}
