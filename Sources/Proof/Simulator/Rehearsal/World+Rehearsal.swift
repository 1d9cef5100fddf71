import ByteFormat
import DaemonAPI
import DaemonRules
import LivesetEngine
import NodeRuntime
import PoolModel
import StatefileLayout
import Synchronization

/// Rehearsals, as the pool and its managers see them ([REH-1] to [REH-3]).
///
/// The rules are the shipped `RehearsalTerms`. The threads and restarts around them are a model.
extension World {
    /// `holdfast pool ha-enable --rehearse`; an armed host refuses it.
    package func beginRehearsal(on row: Int) {
        guard isDisarmed(hosts[row]) else { return }
        hosts[row].rehearsalWantedUntil = time + TimeSpan.seconds(30).nanoseconds
        if !watchesRehearsals { queue.schedule(.rehearsalTurn, at: time) }
        watchesRehearsals = true
    }

    /// `holdfast pool rehearsal --end`.
    package func endRehearsal(on row: Int) {
        hosts[row].rehearsalWantedUntil = 0
        if isRehearsing(row) { hosts[row].savedRehearsal?.isOn = false }
    }

    package func isRehearsing(_ row: Int) -> Bool { hosts[row].rehearsal != nil }

    /// Lets a run that starts rehearse if the former one planned that, and returns whether it does.
    func startsRehearsing(_ host: SimulatedHost) -> Bool {
        guard let saved = host.savedRehearsal, saved.isOn else { return false }
        guard saved.liveset.hosts == hostNames(on: host) else {
            host.savedRehearsal?.isOn = false
            return false
        }
        host.changes?.end()
        host.rehearsal = SimulatedRehearsal(saved, of: host, in: self)
        return true
    }

    /// One turn of every host that rehearses, or that looks for a rehearsal.
    func rehearsalTurn() {
        for host in hosts where host.asleepUntil <= time {
            if let run = host.rehearsal {
                turn(run, host)
            } else if isDisarmed(host), host.path == .healthy, !host.isFrozen(.all) {
                lookForRehearsal(host)
            }
        }
        queue.schedule(
            .rehearsalTurn,
            at: time + random.span(.milliseconds(100), .milliseconds(700)).nanoseconds
        )
    }

    private func isDisarmed(_ host: SimulatedHost) -> Bool {
        host.run?.fenceLink.phase.isDisarmed == true && host.phase != .member && host.phase != .leaving
    }

    private func lookForRehearsal(_ host: SimulatedHost) {
        let (disk, names) = (disk(of: host), hostNames(on: host))
        var authenticator = authenticator(of: host)
        let rows = disk.medium.withBytes(in: disk.codec.geometry.slotArea) {
            RehearsalTerms.rows(in: $0, names: names, disk.codec, &authenticator)
        }
        let view = disk.newest.map(\.newest.decided).max { $0.epoch < $1.epoch } ?? .zero
        let (former, isRequested) = (host.savedRehearsal?.terms.id ?? 0, time < host.rehearsalWantedUntil)
        guard
            let terms = RehearsalTerms.next(
                after: former,
                rows: rows,
                epoch: view.epoch,
                isRequested: isRequested
            ),
            RehearsalTerms.obstacle(newest: view, rows: rows, geometry: disk.codec.geometry) == nil,
            let status = host.run?.engineLoop.status(),
            rows.contains(where: { $0.slot.incarnation == status.incarnation })
        else { return }
        host.savedRehearsal = SavedRehearsal(
            terms: terms,
            liveset: LivesetReport(status, hosts: names, isFencing: false),
            participants: terms.participants(in: rows, besides: host.index)
        )
        host.rehearsalWantedUntil = 0
        restart(host)
    }

    private func turn(_ run: SimulatedRehearsal, _ host: SimulatedHost) {
        // A watchdog that cannot be stopped is fed throughout.
        if host.watchdog.isArmed, host.hasNoWayOut || host.wasDisarmed { _ = feedDevice(of: host) }
        if host.savedRehearsal?.isOn == false {
            run.shared.content.withLock { $0.isEnding = true }
            run.endsAt = min(run.endsAt, time + host.timing.storageTimeout.nanoseconds)
        }
        let before = disk(of: host).slot(of: host.index)
        run.round(now: host.now)
        if disk(of: host).slot(of: host.index).slot != before.slot, before.rejection == nil {
            broken("REH-1", "the rehearsal of \(host.index) has changed its real slot")
        }
        let content = run.shared.content.withLock { $0 }
        host.savedRehearsal?.participants = content.participants
        guard content.end != nil || time >= run.endsAt else { return }
        host.savedRehearsal?.isOn = false
        restart(host)
    }
}
