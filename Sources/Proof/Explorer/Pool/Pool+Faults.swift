import LivesetEngine
import PoolModel

// Faults of the pool or of one host, injected at the start of a step.
extension Pool {
    /// A delay of two steps, which lets newer writes and heartbeats overtake.
    static var late: TimeSpan { PoolTimes.step * 2 }

    func strikePool() {
        switch pick(poolFaults) {
        case .networkLost:
            for from in state.hosts {
                for to in state.hosts where to.row != from.row {
                    state.cutLinks |= ExploredPoolState.link(from.row, to.row)
                }
            }
        case .networkMended: mendNetwork()
        case .arrayLost: for row in state.hosts.indices { state.hosts[row].pathIsLost = true }
        case .pathsMended: for row in state.hosts.indices { state.hosts[row].pathIsLost = false }
        default: break
        }
    }

    private var poolFaults: [Deviation] {
        let isWhole = state.cutLinks | state.slowLinks == 0 && !state.hosts.contains(where: \.cableIsOut)
        var faults: [Deviation] = [isWhole ? .networkLost : .networkMended]
        if state.hosts.contains(where: { !$0.pathIsLost }) { faults.append(.arrayLost) }
        if state.hosts.contains(where: \.pathIsLost) { faults.append(.pathsMended) }
        return faults
    }

    private func mendNetwork() {
        (state.cutLinks, state.slowLinks) = (0, 0)
        for row in state.hosts.indices where state.hosts[row].cableIsOut {
            state.hosts[row].cableIsOut = false
            reportLinks(row)
        }
    }

    func reportLinks(_ row: Int) {
        let allUp = !state.hosts[row].cableIsOut
        step(row) { engine, now, orders in engine.linksObserved(allUp: allUp, now: now, into: &orders) }
    }

    func strikeHost(_ row: Int) {
        switch pick(faults(of: state.hosts[row])) {
        case .boots: boot(row)
        case .powerLost: switchOff(row)
        case .daemonCrashes:
            endRun(row)
            startRun(row)
        case .engineStalls(_, let steps): state.hosts[row].engineStandsUntil = now + PoolTimes.step * steps
        case .hostStalls(_, let steps): stall(row, steps: steps)
        case .pathLost: state.hosts[row].pathIsLost = true
        case .cableOut:
            state.hosts[row].cableIsOut = true
            reportLinks(row)
        case .linkCut(let from, let to): state.cutLinks |= ExploredPoolState.link(from, to)
        case .linkSlow(let from, let to): state.slowLinks |= ExploredPoolState.link(from, to)
        case .askedOut(let victim, let by):
            step(by.row) { engine, now, orders in
                _ = engine.requested(.fence(victim), now: now, into: &orders)
            }
        default: break
        }
    }

    private func faults(of host: ExploredHost) -> [Deviation] {
        let row = host.row
        guard host.hasPower else { return [.boots(row)] }
        guard host.thinks else { return [.powerLost(row)] }
        var faults: [Deviation] = [
            .powerLost(row), .daemonCrashes(row), .engineStalls(row, steps: 3),
            // The first stall ends just before the watchdog resets the host. The second outlasts it.
            .hostStalls(row, steps: 2), .hostStalls(row, steps: 20),
        ]
        if !host.pathIsLost { faults.append(.pathLost(row)) }
        if !host.cableIsOut { faults.append(.cableOut(row)) }
        for other in state.hosts where other.row != row && !state.isCut(row, other.row) {
            faults.append(.linkCut(row, to: other.row))
            if state.slowLinks & ExploredPoolState.link(row, other.row) == 0 {
                faults.append(.linkSlow(row, to: other.row))
            }
        }
        if let other = state.hosts.first(where: { $0.row != row && $0.thinks && $0.adopted != .zero }) {
            faults.append(.askedOut(row, by: other.row))
        }
        return faults
    }

    /// The host gets power, and its daemon starts.
    func boot(_ row: Int) {
        state.hosts[row].hasPower = true
        state.hosts[row].boot += 1
        startRun(row)
    }

    /// Stalls the host after its fence loop has read the clock and before it feeds.
    private func stall(_ row: Int, steps: Int) {
        let host = state.hosts[row]
        state.hosts[row].standsUntil = now + PoolTimes.step * steps
        if host.isOpen, host.firesAt == nil, host.lease > now { state.hosts[row].checkedAt = now }
    }
}
