import LivesetEngine
import PoolModel

// A change from configuration 1 to configuration 2, with a shell that is less careful than the real one.
//
// The first host asks for the change in every step, whatever state the pool is in. A new host believes in
// configuration 2 from the start, and may boot before that is decided. A removed host may come back.
extension Pool {
    /// Makes this a pool whose configuration is on the statefile; no host may have booted yet.
    func configure(vacant: Int?) {
        let view = View.first(configuration: 1, vacant: vacant.map { HostSet(HostIndex($0)) } ?? HostSet())
        for index in state.subBlocks.indices { state.subBlocks[index].decided = view }
        for row in state.hosts.indices {
            state.ballots[row].newest.decided = view
            state.hosts[row].configuration = row == vacant ? 2 : 1
        }
        (state.views, state.published) = ([.zero, view], view.epoch)
    }

    /// The shell's part of one step.
    func applyConfiguration(_ row: Int) {
        let host = state.hosts[row]
        guard host.configuration != 0 else { return }
        if host.boot == 0, state.views.last?.configuration == 2 { boot(row) }
        guard host.thinks, let status = runs[row]?.engine.status(now: now) else { return }
        if status.joinObstacle == .poolDisabled, state.published.rawValue == 1 { ask(.enable, of: row) }
        if status.newestConfiguration > host.configuration, wantedVacant?.contains(host.row) != true {
            guard pick([.configurationLate(host.row)]) == nil else { return }
            state.hosts[row].configuration = 2
            ask(.configured(2), of: row)
        }
        guard row == 0, let wantedVacant, status.view.configuration == 1 else { return }
        let epoch = status.view.epoch
        ask(
            .configure(
                ConfigurationChange(
                    basis: epoch,
                    id: 2,
                    vacant: wantedVacant,
                    replaced: HostSet(),
                    isUndo: false
                )
            ),
            of: row
        )
    }

    private func ask(_ request: OperatorRequest, of row: Int) {
        step(row) { engine, now, orders in _ = engine.requested(request, now: now, into: &orders) }
    }

    /// A vacant row has no incarnation that may run, and a host is admitted only with the view's
    /// configuration.
    func checkConfiguration(_ view: View) {
        for host in view.vacant where view.entries[host].standing != .absent {
            broken("CONF-1", "view \(view.epoch) has \(host) in a vacant row")
        }
        guard let former = state.views.last(where: { $0.epoch.next == view.epoch }) else { return }
        for host in view.members.subtracting(former.members)
        where state.hosts[host.row].configuration < view.configuration {
            broken("CONF-2", "view \(view.epoch) admits \(host), which has an older configuration")
        }
    }
}
