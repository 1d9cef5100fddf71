import LivesetEngine
import PoolModel

/// Traces and checks an engine's announcements.
extension World {
    func hear(_ announcement: Announcement, from host: SimulatedHost) {
        switch announcement {
        case .started(let number, let resumed):
            host.number = number
            addToTrace(.started(number, resumed: resumed), on: host)
        case .phaseChanged(let from, let to):
            host.phase = to
            addToTrace(.phaseChanged(from: from, to: to), on: host)
        case .viewAdopted(let view): adopt(view, host)
        case .certified(let certificate):
            addToTrace(.certified(certificate), on: host)
            checkCertificate(certificate, of: host)
        case .mastershipChanged(let acting, let epoch):
            host.isActing = acting
            addToTrace(.mastership(acting, epoch), on: host)
            if acting { checkActing(host, epoch) }
        case .storageLost:
            host.isStorageLost = true
            addToTrace(.storageLost, on: host)
        case .storageBack:
            host.isStorageLost = false
            addToTrace(.storageBack, on: host)
        case .waitingToJoin(let obstacle, let set):
            host.waitsFor = (obstacle, set)
            addToTrace(.waitingToJoin(obstacle, set), on: host)
        case .selfFence(let reason, let figures):
            addToTrace(
                .selfFenceFigures(reason, figures.epoch, heard: figures.heard, members: figures.members),
                on: host
            )
        case .formerEndForgiven:
            if host.selfFencesInRow > 0 { host.selfFencesInRow -= 1 }
            addToTrace(.formerEndForgiven, on: host)
        case .quarantineGaveWay:
            host.selfFencesInRow = 0
            addToTrace(.quarantineGaveWay, on: host)
        case .withdrawing(let reason): addToTrace(.withdrawing(reason), on: host)
        case .isolated: addToTrace(.isolated, on: host)
        case .isolationEnded: addToTrace(.isolationEnded, on: host)
        case .otherIncarnation(let other): addToTrace(.otherIncarnation(other.incarnation.number), on: host)
        case .proposing, .ballotLost, .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh,
            .livingOnVouches,
            .livingOnAllLost, .livingOnMajority, .holdChanged, .netOKChanged, .readBackMismatch,
            .watchdogRefused:
            recordAnnouncement(announcement, host)
        }
    }

    private func recordAnnouncement(_ announcement: Announcement, _ host: SimulatedHost) {
        switch announcement {
        case .proposing(let epoch, let about, let reason):
            addToTrace(.proposing(epoch, about, reason), on: host)
        case .ballotLost(let epoch): addToTrace(.ballotLost(epoch), on: host)
        case .peerUnheard(let peer, _): addToTrace(.peerUnheard(peer), on: host)
        case .peerHeard(let peer): addToTrace(.peerHeard(peer), on: host)
        case .peerSlotStale(let peer, _): addToTrace(.peerSlotStale(peer), on: host)
        case .peerSlotFresh(let peer): addToTrace(.peerSlotFresh(peer), on: host)
        case .livingOnVouches: addToTrace(.livingOnVouches, on: host)
        case .livingOnAllLost: addToTrace(.livingOnAllLost, on: host)
        case .livingOnMajority: addToTrace(.livingOnMajority, on: host)
        case .holdChanged(let isOn): addToTrace(.holdChanged(isOn), on: host)
        case .netOKChanged(let isOK): addToTrace(.netOKChanged(isOK), on: host)
        case .readBackMismatch(let doubt): addToTrace(.readBackMismatch(doubt), on: host)
        case .watchdogRefused: addToTrace(.watchdogRefused, on: host)
        case .started, .phaseChanged, .viewAdopted, .certified, .mastershipChanged, .storageLost,
            .storageBack,
            .waitingToJoin, .selfFence, .otherIncarnation, .formerEndForgiven, .quarantineGaveWay,
            .withdrawing,
            .isolated, .isolationEnded:
            preconditionFailure("heard in hear(_:from:)")
        }
    }

    private func adopt(_ view: View, _ host: SimulatedHost) {
        addToTrace(
            .viewAdopted(
                view.epoch,
                view.state,
                members: view.members,
                removed: view.removed,
                master: view.master
            ),
            on: host
        )
        checkAdoption(view, by: host)
        host.view = view
        if view.restarting != nil { hasPlannedRestarts = true }
        host.certified = host.certified.intersection(view.removed)
        host.waitsFor = nil
    }
}
