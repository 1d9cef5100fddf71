import PoolModel

/// Faults of the heartbeat networks.
///
/// A method without a network parameter affects all networks.
extension World {
    // MARK: Cables and switches

    /// The network cables of this host are pulled: nothing gets in or out, the carrier is gone.
    package func cutNetwork(of host: Int) {
        for network in 0..<fabric.networkCount { isolate(host, network, carrierGone: true) }
        addToTrace(.fault(.networkCut, nil), on: hosts[host])
    }

    /// One network cable of this host is pulled.
    package func cutNetwork(_ network: Int, of host: Int) {
        isolate(host, network, carrierGone: true)
        addToTrace(.fault(.networkCut, nil), on: hosts[host])
    }

    /// Nothing gets in or out, but the carrier stays: a switch that forwards nothing.
    package func silenceNetwork(of host: Int) {
        for network in 0..<fabric.networkCount { isolate(host, network, carrierGone: false) }
        addToTrace(.fault(.networkSilent, nil), on: hosts[host])
    }

    /// Nothing gets in or out over one network, but the carrier stays.
    package func silenceNetwork(_ network: Int, of host: Int) {
        isolate(host, network, carrierGone: false)
        addToTrace(.fault(.networkSilent, nil), on: hosts[host])
    }

    /// The network of this host works again, in every direction.
    package func healNetwork(of host: Int) {
        for network in 0..<fabric.networkCount { connect(host, network) }
        addToTrace(.fault(.networkBack, nil), on: hosts[host])
    }

    /// One network of this host works again, in every direction.
    package func healNetwork(_ network: Int, of host: Int) {
        connect(host, network)
        addToTrace(.fault(.networkBack, nil), on: hosts[host])
    }

    /// The whole heartbeat network is gone: every switch is dead, every carrier with it.
    package func cutAllNetwork(carrierGone: Bool = true) {
        for host in 0..<settings.hostCount {
            if carrierGone { cutNetwork(of: host) } else { silenceNetwork(of: host) }
        }
    }

    /// The whole heartbeat network is back.
    package func healAllNetwork() { for host in 0..<settings.hostCount { healNetwork(of: host) } }

    /// The switch of one network is dead.
    package func cutSwitch(_ network: Int, carrierGone: Bool = true) {
        for host in 0..<settings.hostCount {
            if carrierGone { cutNetwork(network, of: host) } else { silenceNetwork(network, of: host) }
        }
    }

    /// The switch of one network works again.
    package func healSwitch(_ network: Int) {
        for host in 0..<settings.hostCount { healNetwork(network, of: host) }
    }

    private func isolate(_ host: Int, _ network: Int, carrierGone: Bool) {
        fabric.setCut(network, at: HostIndex(host), true)
        guard carrierGone else { return }
        hosts[host].carriersLost |= 1 << UInt8(network)
        observeLinks(hosts[host])
    }

    private func connect(_ host: Int, _ network: Int) {
        fabric.setCut(network, at: HostIndex(host), false)
        hosts[host].carriersLost &= ~(1 << UInt8(network))
        observeLinks(hosts[host])
    }

    private func observeLinks(_ host: SimulatedHost) {
        let areUp = host.carriersLost == 0
        let areAllDown = host.carriersLost.nonzeroBitCount == fabric.networkCount
        guard host.linksUp != areUp || host.areAllLinksDown != areAllDown else { return }
        let delay = host.linksUp != areUp ? random.span(.zero, .seconds(0.3)) : .seconds(0.1)
        (host.linksUp, host.areAllLinksDown) = (areUp, areAllDown)
        queue.schedule(.linksSeen, at: time + delay.nanoseconds, host: host.place, run: host.runNumber)
    }

    // MARK: Links

    /// Datagrams from one host to another are lost from now on; the other direction is left alone.
    package func cutLink(from sender: Int, to receiver: Int) {
        for network in 0..<fabric.networkCount { cutLink(network, from: sender, to: receiver) }
    }

    /// Datagrams from one host to another are lost on one network.
    package func cutLink(_ network: Int, from sender: Int, to receiver: Int) {
        fabric.setCut(network, from: HostIndex(sender), to: HostIndex(receiver), true)
        addToTrace(.fault(.linkCut, HostIndex(receiver)), on: hosts[sender])
    }

    /// Datagrams from one host to another arrive again.
    package func healLink(from sender: Int, to receiver: Int) {
        for network in 0..<fabric.networkCount { healLink(network, from: sender, to: receiver) }
    }

    /// Datagrams from one host to another arrive again on one network.
    package func healLink(_ network: Int, from sender: Int, to receiver: Int) {
        fabric.setCut(network, from: HostIndex(sender), to: HostIndex(receiver), false)
        addToTrace(.fault(.linkBack, HostIndex(receiver)), on: hosts[sender])
    }

    /// Neither of the two hears the other.
    package func cutLinks(between one: Int, and other: Int) {
        cutLink(from: one, to: other)
        cutLink(from: other, to: one)
    }

    /// The two hear each other again.
    package func healLinks(between one: Int, and other: Int) {
        healLink(from: one, to: other)
        healLink(from: other, to: one)
    }

    /// Queues all further datagrams from one host to another; none is lost.
    package func clogLink(from sender: Int, to receiver: Int) {
        fabric.clogged[sender].insert(HostIndex(receiver))
        addToTrace(.fault(.linkClogged, HostIndex(receiver)), on: hosts[sender])
    }

    /// All datagrams that wait between the two arrive at once.
    package func unclogLink(from sender: Int, to receiver: Int) {
        addToTrace(.fault(.linkUnclogged, HostIndex(receiver)), on: hosts[sender])
        release(from: HostIndex(sender), to: HostIndex(receiver))
    }

    /// Queues all datagrams to and from this host.
    package func clogNetwork(of host: Int) {
        for peer in 0..<settings.hostCount where peer != host {
            clogLink(from: host, to: peer)
            clogLink(from: peer, to: host)
        }
    }

    /// Delivers all queued datagrams to and from this host at once.
    package func unclogNetwork(of host: Int) {
        for peer in 0..<settings.hostCount where peer != host {
            unclogLink(from: host, to: peer)
            unclogLink(from: peer, to: host)
        }
    }

    // MARK: Datagrams

    /// Changes how the network treats every datagram from now on: loss, delay, damage, forgery, replay.
    package func changeNetwork(_ change: (inout NetworkManners) -> Void) { change(&settings.network) }

    /// Corrupts the next `count` datagrams from one host to another.
    package func corruptDatagrams(from sender: Int, to receiver: Int, count: Int = 1) {
        fabric.corrupting.append(Corruption(sender: sender, receiver: receiver, count: count))
        addToTrace(.fault(.datagramsCorrupted, HostIndex(receiver)), on: hosts[sender])
    }

    /// Somebody who has no key sends `receiver` a datagram in the name of `sender`.
    package func forgeDatagram(_ forgery: Forgery, as sender: Int, to receiver: Int) {
        forge(forgery, as: HostIndex(sender), to: HostIndex(receiver))
        addToTrace(.fault(.datagramForged, HostIndex(sender)), on: hosts[receiver])
    }

    /// Replays earlier datagrams of `sender` to `receiver`, including those of former incarnations.
    ///
    /// False when none was recorded yet.
    @discardableResult
    package func replayDatagrams(of sender: Int, to receiver: Int, count: Int = 1) -> Bool {
        addToTrace(.fault(.datagramsReplayed, HostIndex(sender)), on: hosts[receiver])
        for _ in 0..<count where !replay(of: HostIndex(sender), to: HostIndex(receiver)) { return false }
        return true
    }
}
