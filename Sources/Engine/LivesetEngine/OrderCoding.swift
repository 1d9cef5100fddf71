public import PoolModel

// Encodes the orders of one step as words. Their hash shows whether two engines made the same decision.
extension Orders {
    /// Encodes every order with its payload, including the heartbeat and the round.
    public func takeOut(in coder: inout StateCoder) {
        coder.takeOut(UInt64(list.count))
        for order in list { takeOut(order, in: &coder) }
    }

    private func takeOut(_ order: Order, in coder: inout StateCoder) {
        switch order {
        case .renewLease(let end):
            coder.takeOut(1)
            coder.takeOut(end)
        case .permitIsolation(let end):
            coder.takeOut(10)
            coder.takeOut(end)
        case .keepGateOpen(let end):
            coder.takeOut(11)
            coder.takeOut(end)
        case .broadcastHeartbeat:
            coder.takeOut(2)
            coder.takeOut(heartbeat)
        case .startRound:
            coder.takeOut(3)
            coder.takeOut(round)
        case .persist(let record):
            coder.takeOut(4)
            coder.takeOut(record)
        case .openWatchdog(let timeout):
            coder.takeOut(5)
            coder.takeOut(timeout)
        case .disarm(let permit):
            coder.takeOut(6)
            coder.takeOut(UInt64(permit.ground.rawValue))
        case .selfFence(let reason):
            coder.takeOut(7)
            coder.takeOut(UInt64(reason.rawValue))
        case .fire:
            coder.takeOut(8)
        case .announce(let announcement):
            coder.takeOut(9)
            announcement.takeOut(in: &coder)
        }
    }
}

extension Announcement {
    /// Encodes the case's number, then its payload.
    fileprivate func takeOut(in coder: inout StateCoder) {
        switch self {
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .mastershipChanged:
            takeOutView(in: &coder)
        case .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged:
            takeOutSight(in: &coder)
        case .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority,
            .waitingToJoin, .selfFence,
            .readBackMismatch, .watchdogRefused, .otherLife, .formerEndForgiven, .holdOutGaveWay,
            .withdrawing, .isolated, .isolationEnded:
            takeOutOwn(in: &coder)
        }
    }

    private func takeOutView(in coder: inout StateCoder) {
        switch self {
        case .started(let number, let resumed):
            coder.takeOut(1)
            coder.takeOut(number)
            coder.takeOut(resumed ? 1 : 0)
        case .phaseChanged(let from, let to):
            coder.takeOut(2)
            coder.takeOut(UInt64(from.rawValue))
            coder.takeOut(UInt64(to.rawValue))
        case .viewAdopted(let view):
            coder.takeOut(3)
            coder.takeOut(view)
        case .proposing(let epoch, let host, let reason):
            coder.takeOut(4)
            coder.takeOut(epoch)
            coder.takeOut(host.map { UInt64($0.rawValue) + 1 } ?? 0)
            coder.takeOut(UInt64(reason?.rawValue ?? 0))
        case .ballotLost(let epoch):
            coder.takeOut(5)
            coder.takeOut(epoch)
        case .certified(let certificate):
            coder.takeOut(6)
            coder.takeOut(certificate)
        case .mastershipChanged(let acting, let epoch):
            coder.takeOut(7)
            coder.takeOut(acting ? 1 : 0)
            coder.takeOut(epoch)
        case .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged,
            .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority, .waitingToJoin,
            .selfFence,
            .readBackMismatch, .watchdogRefused, .otherLife, .formerEndForgiven, .holdOutGaveWay,
            .withdrawing, .isolated, .isolationEnded:
            preconditionFailure("only announcements about views come here")
        }
    }

    private func takeOutSight(in coder: inout StateCoder) {
        switch self {
        case .peerUnheard(let host, let last):
            coder.takeOut(8)
            coder.takeOut(host)
            coder.takeOut(last)
        case .peerHeard(let host):
            coder.takeOut(9)
            coder.takeOut(host)
        case .peerSlotStale(let host, let last):
            coder.takeOut(10)
            coder.takeOut(host)
            coder.takeOut(last)
        case .peerSlotFresh(let host):
            coder.takeOut(11)
            coder.takeOut(host)
        case .holdChanged(let isHeld):
            coder.takeOut(12)
            coder.takeOut(isHeld ? 1 : 0)
        case .netOKChanged(let isOK):
            coder.takeOut(13)
            coder.takeOut(isOK ? 1 : 0)
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .mastershipChanged,
            .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority, .waitingToJoin,
            .selfFence,
            .readBackMismatch, .watchdogRefused, .otherLife, .formerEndForgiven, .holdOutGaveWay,
            .withdrawing, .isolated, .isolationEnded:
            preconditionFailure("only announcements about peers and the network come here")
        }
    }

    private func takeOutOwn(in coder: inout StateCoder) {
        switch self {
        case .storageLost(let last):
            coder.takeOut(14)
            coder.takeOut(last)
        case .storageBack: coder.takeOut(15)
        case .livingOnVouches: coder.takeOut(16)
        case .livingOnAllLost: coder.takeOut(17)
        case .livingOnMajority(let partners, let end):
            coder.takeOut(25)
            coder.takeOut(partners)
            coder.takeOut(end)
        case .waitingToJoin(let obstacle, let hosts):
            coder.takeOut(18)
            coder.takeOut(UInt64(obstacle.rawValue))
            coder.takeOut(hosts)
        case .selfFence(let reason, let figures):
            coder.takeOut(19)
            coder.takeOut(UInt64(reason.rawValue))
            coder.takeOut(figures)
        case .readBackMismatch(let doubt): doubt.takeOut(in: &coder)
        case .watchdogRefused(let readBack):
            coder.takeOut(21)
            coder.takeOut(readBack)
        case .otherLife(let other):
            coder.takeOut(22)
            coder.takeOut(other)
        case .formerEndForgiven: coder.takeOut(23)
        case .holdOutGaveWay: coder.takeOut(24)
        case .isolated(let end, let isEmpty):
            coder.takeOut(isEmpty ? 29 : 27)
            coder.takeOut(end)
        case .isolationEnded(let length):
            coder.takeOut(28)
            coder.takeOut(length)
        case .withdrawing(let reason):
            coder.takeOut(26)
            coder.takeOut(UInt64(reason.rawValue))
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .mastershipChanged,
            .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged:
            preconditionFailure("only announcements about this host come here")
        }
    }
}

extension StatefileDoubt {
    fileprivate func takeOut(in coder: inout StateCoder) {
        switch self {
        case .notKept: coder.takeOut(20)
        case .divided(let hosts):
            coder.takeOut(22)
            coder.takeOut(hosts)
        case .wentBack(let found, let expected):
            coder.takeOut(23)
            coder.takeOut(found)
            coder.takeOut(expected)
        case .otherWriter(let life):
            coder.takeOut(24)
            coder.takeOut(life)
        }
    }
}

extension FenceFigures: StateCodable {
    /// Codes every figure.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&epoch)
        coder.code(&leaseEnd)
        coder.code(&lastGoodRound)
        coder.code(&lastGrant)
        coder.code(&heard)
        coder.code(&members)
    }
}
