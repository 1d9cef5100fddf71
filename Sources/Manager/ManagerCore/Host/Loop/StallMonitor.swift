import DaemonAPI
import ManagerAPI
import PoolModel

/// Finds out when this host's guests cannot work, for the history.
final class StallMonitor: LoopPart {
    let shared: LoopState
    private var stalls = StallLog()
    private var keptVersion: RecordVersion?
    private var knownCutOff: CutOff?
    /// The orders whose guests a fence has killed; the daemon may restart, and no longer show that fence.
    private var fencedOrders: Set<StartOrderID> = []
    /// When this run last knew the state of its guests, in seconds since 1970.
    private(set) var watchedAt: Int64?

    init(_ shared: LoopState, inherited copy: LocalCopy?) {
        self.shared = shared
        guard let copy else { return }
        stalls.recall(copy.stalls ?? [], isSameBoot: copy.boot == settings.boot)
        hypervisor.stalls = copy.stalls
    }

    func cause(of orderID: StartOrderID) -> VMOutage.Cause? { stalls.open[orderID]?.cause }

    func watch(_ guests: [Guest], _ missing: MissingStorages) {
        guard let core, let record = core.orders.record else { return }
        let (now, cutOff) = (host.wallSeconds, view.liveset?.cutOff)
        if exchange(&keptVersion, with: digest.version) != digest.version {
            stalls.keep(
                Set(digest.own.map(\.order.orderID)),
                taken: record.history.takenStalls?[core.orders.host] ?? 0
            )
        }
        if view.liveset?.isFencing == true { fencedOrders = Set(digest.own.map(\.order.orderID)) }
        if !core.orders.results.isEmpty { watchCrashes(core.orders.results, guests, now) }
        let isolation = cutOff != knownCutOff || cutOff?.untilNanoseconds == nil ? cutOff : nil
        let isCalm = isolation == nil && missing.stalled.isEmpty && stalls.open.isEmpty
        for guest in guests where !isCalm || !guest.seemsToWork {
            // Fall back on the UUID: a guest restarted by hand gets no order while the statefile is away.
            guard
                let index = guest.orderID.map({ digest.ownIndex[$0] })
                    ?? digest.own.firstIndex(where: { $0.vm.uuid == guest.uuid })
            else { continue }
            watch(guest, digest.own[index], missing, isolation, now)
        }
        knownCutOff = cutOff
        hypervisor.stalls = stalls.untaken.isEmpty ? nil : stalls.untaken
        if !hypervisor.isDown { watchedAt = now }
    }

    /// Keeps each crash that no master sees as a stall, because results end with this host's boot.
    private func watchCrashes(_ results: [StartOrderResult], _ guests: [Guest], _ now: Int64) {
        guard let liveset = view.liveset, !liveset.isFencing, !hypervisor.isDown else { return }
        for result in results where result.outcome == .ended && !result.isByHand {
            guard let (vm, order) = digest.ownIndex["\(result.orderID)"].map({ digest.own[$0] }),
                vm.desired.isOn, order.isRunning, order.number == liveset.ownNumber,
                !guests.contains(where: { $0.uuid == vm.uuid })
            else { continue }
            let lastSeen = watchedAt ?? result.unwatchedSince ?? result.lastSeenAt ?? order.wallSeconds
            var stall = GuestStall(
                uuid: vm.uuid,
                orderID: order.orderID,
                cause: result.cause.usesRestartBudget ? .hung : .crashed,
                began: TimeRange(lastSeen - 1, now)
            )
            stall.isAfterEnd = true
            stalls.lasts(stall, now: now)
        }
    }

    private func watch(
        _ guest: Guest,
        _ own: (vm: VMEntry, order: StartOrder),
        _ missing: MissingStorages,
        _ isolation: CutOff?,
        _ now: Int64
    ) {
        let (vm, order) = own
        func lasts(_ cause: VMOutage.Cause, _ earliest: Int64, _ latest: Int64) {
            let began = TimeRange(max(earliest, order.wallSeconds), max(latest, order.wallSeconds))
            var stall = GuestStall(uuid: vm.uuid, orderID: order.orderID, cause: cause, began: began)
            if guest.orderID == nil, order.number < view.liveset?.ownNumber ?? 0 {
                stall.isAfterHostFailure = true
            }
            stalls.lasts(stall, now: now)
        }
        let (lastSeen, hasBegun) = (
            watchedAt ?? core?.formerBeatWallSeconds ?? order.wallSeconds,
            [.running, .paused, .leaving].contains(guest.state)
        )
        guard guest.lateWrites == nil else {
            // A guest that the host's own fence has killed is down because of the host.
            if !fencedOrders.contains(order.orderID) { lasts(.crashed, lastSeen - 1, now) }
            return
        }
        guard hasBegun else { return }
        var resumed = TimeRange(lastSeen - 2, now + 1)
        if let isolation, isolation.untilNanoseconds.map(wall) ?? now > order.wallSeconds {
            let since = wall(isolation.sinceNanoseconds)
            lasts(.isolated, since - 1, since + 2)
            guard let until = isolation.untilNanoseconds.map(wall) else { return }
            resumed = TimeRange(until - 1, until + 2)
        }
        if let onset = vm.disksInUse.lazy.compactMap({ missing.stalled[$0] }).first {
            lasts(.diskLost, wall(onset.lowerBound.nanoseconds) - 1, wall(onset.upperBound.nanoseconds))
        } else if guest.lostDisk ?? guest.hungDisk ?? guest.writeBan != nil {
            // Date the loss back, because the driver asks Ceph seldom and waits long for its answer.
            lasts(.diskLost, lastSeen - 40, now)
        } else if guest.pause == .diskError
            || guest.state == .paused && guest.migration != .postCopy && !vm.hasMovedOn(from: order.host)
        {
            lasts(guest.pause == .diskError ? .diskError : .paused, lastSeen - 1, now)
        } else {
            stalls.works(order.orderID, since: resumed)
        }
    }

    private func wall(_ nanoseconds: Int64) -> Int64 {
        host.wallSeconds - (host.now().nanoseconds - nanoseconds) / 1_000_000_000
    }
}

extension Guest {
    fileprivate var seemsToWork: Bool {
        state == .running && pause == nil && lostDisk ?? hungDisk ?? writeBan == nil
    }
}
