public import PoolModel

// Encodes the orders of one step as words. Their hash shows whether two engines made the same decision.
extension Orders {
    /// Encodes every order with its payload, including the heartbeat and the round.
    public func encode(in coder: inout StateCoder) {
        coder.encode(UInt64(list.count))
        for order in list { encode(order, in: &coder) }
    }

    private func encode(_ order: Order, in coder: inout StateCoder) {
        switch order {
        case .renewLease(let end):
            coder.encode(1)
            coder.encode(end)
        case .permitIsolation(let end):
            coder.encode(10)
            coder.encode(end)
        case .keepGateOpen(let end):
            coder.encode(11)
            coder.encode(end)
        case .broadcastHeartbeat:
            coder.encode(2)
            coder.encode(heartbeat)
        case .startRound:
            coder.encode(3)
            coder.encode(round)
        case .persist(let record):
            coder.encode(4)
            coder.encode(record)
        case .openWatchdog(let timeout):
            coder.encode(5)
            coder.encode(timeout)
        case .disarm(let permit):
            coder.encode(6)
            coder.encode(UInt64(permit.ground.rawValue))
        case .selfFence(let reason):
            coder.encode(7)
            coder.encode(UInt64(reason.rawValue))
        case .fire:
            coder.encode(8)
        case .announce(let announcement):
            coder.encode(9)
            announcement.encode(in: &coder)
        }
    }
}

extension Announcement {
    /// Encodes the case's number, then its payload.
    fileprivate func encode(in coder: inout StateCoder) {
        switch self {
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .mastershipChanged:
            encodeView(in: &coder)
        case .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged:
            encodeSight(in: &coder)
        case .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority,
            .waitingToJoin, .selfFence,
            .readBackMismatch, .watchdogRefused, .otherIncarnation, .formerEndForgiven, .quarantineGaveWay,
            .withdrawing, .isolated, .isolationEnded:
            encodeOwn(in: &coder)
        }
    }

    private func encodeView(in coder: inout StateCoder) {
        switch self {
        case .started(let number, let resumed):
            coder.encode(1)
            coder.encode(number)
            coder.encode(resumed ? 1 : 0)
        case .phaseChanged(let from, let to):
            coder.encode(2)
            coder.encode(UInt64(from.rawValue))
            coder.encode(UInt64(to.rawValue))
        case .viewAdopted(let view):
            coder.encode(3)
            coder.encode(view)
        case .proposing(let epoch, let host, let reason):
            coder.encode(4)
            coder.encode(epoch)
            coder.encode(host.map { UInt64($0.rawValue) + 1 } ?? 0)
            coder.encode(UInt64(reason?.rawValue ?? 0))
        case .ballotLost(let epoch):
            coder.encode(5)
            coder.encode(epoch)
        case .certified(let certificate):
            coder.encode(6)
            coder.encode(certificate)
        case .mastershipChanged(let acting, let epoch):
            coder.encode(7)
            coder.encode(acting ? 1 : 0)
            coder.encode(epoch)
        case .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged,
            .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority, .waitingToJoin,
            .selfFence,
            .readBackMismatch, .watchdogRefused, .otherIncarnation, .formerEndForgiven, .quarantineGaveWay,
            .withdrawing, .isolated, .isolationEnded:
            preconditionFailure("only announcements about views come here")
        }
    }

    private func encodeSight(in coder: inout StateCoder) {
        switch self {
        case .peerUnheard(let host, let last):
            coder.encode(8)
            coder.encode(host)
            coder.encode(last)
        case .peerHeard(let host):
            coder.encode(9)
            coder.encode(host)
        case .peerSlotStale(let host, let last):
            coder.encode(10)
            coder.encode(host)
            coder.encode(last)
        case .peerSlotFresh(let host):
            coder.encode(11)
            coder.encode(host)
        case .holdChanged(let isHeld):
            coder.encode(12)
            coder.encode(isHeld ? 1 : 0)
        case .netOKChanged(let isOK):
            coder.encode(13)
            coder.encode(isOK ? 1 : 0)
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .mastershipChanged,
            .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority, .waitingToJoin,
            .selfFence,
            .readBackMismatch, .watchdogRefused, .otherIncarnation, .formerEndForgiven, .quarantineGaveWay,
            .withdrawing, .isolated, .isolationEnded:
            preconditionFailure("only announcements about peers and the network come here")
        }
    }

    private func encodeOwn(in coder: inout StateCoder) {
        switch self {
        case .storageLost(let last):
            coder.encode(14)
            coder.encode(last)
        case .storageBack: coder.encode(15)
        case .livingOnVouches: coder.encode(16)
        case .livingOnAllLost: coder.encode(17)
        case .livingOnMajority(let partners, let end):
            coder.encode(25)
            coder.encode(partners)
            coder.encode(end)
        case .waitingToJoin(let obstacle, let hosts):
            coder.encode(18)
            coder.encode(UInt64(obstacle.rawValue))
            coder.encode(hosts)
        case .selfFence(let reason, let figures):
            coder.encode(19)
            coder.encode(UInt64(reason.rawValue))
            coder.encode(figures)
        case .readBackMismatch(let doubt): doubt.encode(in: &coder)
        case .watchdogRefused(let readBack):
            coder.encode(21)
            coder.encode(readBack)
        case .otherIncarnation(let other):
            coder.encode(22)
            coder.encode(other)
        case .formerEndForgiven: coder.encode(23)
        case .quarantineGaveWay: coder.encode(24)
        case .isolated(let end, let isEmpty):
            coder.encode(isEmpty ? 29 : 27)
            coder.encode(end)
        case .isolationEnded(let length):
            coder.encode(28)
            coder.encode(length)
        case .withdrawing(let reason):
            coder.encode(26)
            coder.encode(UInt64(reason.rawValue))
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .mastershipChanged,
            .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged:
            preconditionFailure("only announcements about this host come here")
        }
    }
}

extension StatefileDoubt {
    fileprivate func encode(in coder: inout StateCoder) {
        switch self {
        case .notKept: coder.encode(20)
        case .divided(let hosts):
            coder.encode(22)
            coder.encode(hosts)
        case .wentBack(let found, let expected):
            coder.encode(23)
            coder.encode(found)
            coder.encode(expected)
        case .otherWriter(let incarnation):
            coder.encode(24)
            coder.encode(incarnation)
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
