import LivesetEngine
package import PoolModel

/// A fault injected between two actions of a host, while the rest of the world keeps running.
package struct Interruption: Sendable {
    /// The action that the fault precedes.
    package enum Moment: Sendable, Equatable {
        /// A heartbeat is composed and not sent yet.
        case send
        /// A round is composed and not submitted yet.
        case round
        /// A round that writes a ballot record of phase 1 or phase 2.
        case ballotWrite
        /// A round that shows the ballot flag and writes no ballot record yet.
        case flag
        /// A round that publishes a decided view which its writer has not adopted yet ([VIEW-2a]).
        case publication
        /// A write to the incarnation file with this mark.
        case persist(IncarnationMark)
        /// The opening of the watchdog.
        case openWatchdog
        /// The lease was checked, the feed is still to come ([TIME-1]).
        case feed
        /// The writes of a round were answered, its read is dated and not issued yet.
        case read
        /// A view was adopted and the rest of that step is still to come.
        case adoption
    }

    /// The fault to inject.
    package enum Act: Sendable, Equatable {
        /// The whole host stops for the given time.
        case freeze(TimeSpan)
        /// The whole host stalls until another host writes a ballot record, or until this timeout.
        case awaitRival(TimeSpan)
        /// The daemon crashes.
        case crashDaemon
        /// The host loses power.
        case powerOff
        /// The host's storage path hangs; the host itself continues.
        case stallStorage
        /// The host's storage path hangs as soon as the next slot write is acknowledged: later reads fail.
        case stallAfterSlot
    }

    package var moment: Moment
    package var act: Act
    /// The number of matching moments to skip first.
    package var passing: Int

    /// Injects `act` before `moment`, after skipping `passing` such moments.
    package init(before moment: Moment, _ act: Act, passing: Int = 0) {
        self.moment = moment
        self.act = act
        self.passing = passing
    }

    func strikes(_ order: Order, in orders: borrowing Orders, of host: SimulatedHost) -> Bool {
        switch order {
        case .broadcastHeartbeat: moment == .send
        case .startRound: strikesRound(orders.round, host)
        case .persist(let record): moment == .persist(record.mark)
        case .openWatchdog: moment == .openWatchdog
        case .announce(let announcement):
            if case .viewAdopted = announcement { moment == .adoption } else { false }
        case .renewLease, .permitIsolation, .keepGateOpen, .disarm, .selfFence, .fire: false
        }
    }

    private func strikesRound(_ round: RoundRequest, _ host: SimulatedHost) -> Bool {
        if moment == .round { return true }
        guard let ballot = round.ballot else {
            return moment == .flag && (round.slot?.ballotInstance ?? .zero) > .zero
        }
        if moment == .ballotWrite { return ballot.record.instance > ballot.record.decided.epoch }
        return moment == .publication && ballot.record.decided.epoch > host.view.epoch
    }
}
