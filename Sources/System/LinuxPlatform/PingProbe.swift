import CLinux
package import PoolModel

/// Pings the ping targets and notifies the engine loop when *all answer* changes ([FAULT-3]).
///
/// The probe sends a request four times per network timeout Tn. A target counts as silent after 3/4 Tn
/// without an answer. Interval and timeout add up to Tn, as FAULT-3 requires, and one lost packet changes
/// nothing. A target that has never answered is ignored, because its address may be wrong or have no route.
/// The probe runs on its own ordinary thread.
package struct PingProbe: ~Copyable {
    private struct PingTarget {
        var number: Int32
        var isRaw: Bool
        let pingTarget: SocketAddress
        let ownAddress: SocketAddress?
        var address: hf_address
        var lastAnswer: MonotonicInstant
    }

    private var pingTargets: [PingTarget]
    private let identifier: UInt16
    private var sequence: UInt16 = 0
    private let interval: TimeSpan
    private let timeout: TimeSpan
    private var nextRequest = MonotonicInstant.distantPast
    private var reported: Bool?

    /// Probes these ping targets, each from this host's address on its network.
    package init(
        _ list: [(pingTarget: SocketAddress, source: SocketAddress?)],
        timing: Timing,
        now: MonotonicInstant
    ) {
        interval = timing.pingInterval
        timeout = timing.pingTimeout
        identifier = UInt16(truncatingIfNeeded: KernelRandom.bits64())
        pingTargets = list.map { pair in
            PingTarget(
                number: -1,
                isRaw: false,
                pingTarget: pair.pingTarget,
                ownAddress: pair.source,
                address: pair.pingTarget.native,
                lastAnswer: .distantPast
            )
        }
    }

    deinit {
        for pingTarget in pingTargets where pingTarget.number >= 0 { _ = hf_close(pingTarget.number) }
    }

    /// When the ping target at this index last answered; `distantPast` if it never did.
    package func lastAnswer(of place: Int) -> MonotonicInstant { pingTargets[place].lastAnswer }

    /// Reads the answers, and sends requests if they are due.
    ///
    /// Returns the new state of *all answer* when it changed.
    package mutating func turn(now: MonotonicInstant) -> Bool? {
        for place in pingTargets.indices { processAnswers(place, now: now) }
        if now >= nextRequest {
            nextRequest = now + interval
            sequence &+= 1
            for place in pingTargets.indices { ask(place) }
        }
        let allAnswer = pingTargets.allSatisfy {
            $0.lastAnswer == .distantPast || now - $0.lastAnswer < timeout
        }
        guard allAnswer != reported else { return nil }
        reported = allAnswer
        return allAnswer
    }

    /// Waits on this thread for answers or for the next thing to do, at most `limit`.
    package func waitForWork(limit: TimeSpan) {
        let milliseconds = Int32(clamping: max(1, min(limit, interval / 4).inMilliseconds))
        if let first = pingTargets.first(where: { $0.number >= 0 }) {
            _ = hf_poll(first.number, true, false, milliseconds)
        } else {
            BootClock().sleep(until: BootClock().now() + .milliseconds(Int(milliseconds)))
        }
    }

    private mutating func ask(_ place: Int) {
        if pingTargets[place].number < 0 { open(place) }
        guard pingTargets[place].number >= 0 else { return }
        // The address is read only. A failed send is a missing answer.
        let result = unsafe hf_echo_send(
            pingTargets[place].number,
            &pingTargets[place].address,
            identifier,
            sequence
        )
        if result < 0, !hf_is_again(Int(result)) { reopen(place) }
    }

    private mutating func processAnswers(_ place: Int, now: MonotonicInstant) {
        guard pingTargets[place].number >= 0 else { return }
        for _ in 0..<64 {
            var answered: UInt16 = 0
            // Reads into a buffer of its own; the address is read only.
            let result = unsafe hf_echo_receive(
                pingTargets[place].number,
                pingTargets[place].address.family,
                pingTargets[place].isRaw,
                &pingTargets[place].address,
                identifier,
                &answered
            )
            if result < 0 { return }
            // Only answers to the last few requests count.
            if result == 1, sequence &- answered < 3 { pingTargets[place].lastAnswer = now }
        }
    }

    /// Discards the socket, so that a new one picks up a restored source address or a new route.
    private mutating func reopen(_ place: Int) {
        _ = hf_close(pingTargets[place].number)
        pingTargets[place].number = -1
    }

    private mutating func open(_ place: Int) {
        var isRaw = false
        // The interface index of a link-local address may have changed.
        pingTargets[place].address = pingTargets[place].pingTarget.native
        let family = pingTargets[place].address.family
        let number: Int32
        if var source = pingTargets[place].ownAddress?.native, source.family == family {
            // Both are read or written for the time of the call only.
            number = unsafe hf_echo_open(family, &source, &isRaw)
        } else {
            number = unsafe hf_echo_open(family, nil, &isRaw)
        }
        guard number >= 0 else { return }
        pingTargets[place].number = number
        pingTargets[place].isRaw = isRaw
    }
}
