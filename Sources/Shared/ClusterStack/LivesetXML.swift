package import LivesetEngine
package import PoolModel

/// The answer of `ha_query_liveset`; docs/how-to/xcp-ng.md explains each element.
package struct LivesetXML {
    private let status: EngineStatus
    private let uuids: [String]
    package var statefile = LatencyRange()
    package var toolstack = ToolstackHealth()
    /// T3: the time limit of XAPI's health check.
    package var checkTimeout = TimeSpan.seconds(120)
    /// XAPI subtracts this from the heartbeat latency, and draws the rest as the network's latency.
    package var expectedInterval = TimeSpan.zero
    package var isBondDegraded = false
    /// The host that is shown as master; see `StackRule.shownMaster`.
    package var master: HostIndex?

    /// Whether the lists of who hears whom are complete even if the answer then exceeds `sizeLimit`.
    package var hasAllLists = false

    /// The size limit of the answer in bytes.
    ///
    /// The lists of who hears whom grow with the square of the pool. With 64 hosts they would take 600 kB.
    private static let sizeLimit = 150_000

    package init(_ status: EngineStatus, uuids: [String]) {
        (self.status, self.uuids, master) = (status, uuids, status.view.master)
    }

    private struct Writer {
        var text = ""

        mutating func add(_ name: String, _ value: String) { text += "<\(name)>\(value)</\(name)>\n" }
        mutating func add(_ name: String, _ value: Bool) { add(name, value ? "TRUE" : "FALSE") }
        mutating func add(_ name: String, _ value: Int) { add(name, String(value)) }

        mutating func add(_ name: String, _ range: LatencyRange) {
            add(name, range.last)
            add(name + "_max", range.most)
            add(name + "_min", range.least)
        }

        mutating func group(_ name: String, _ body: (inout Writer) -> Void) {
            text += "<\(name)>\n"
            body(&self)
            text += "</\(name)>\n"
        }
    }

    package var text: String {
        var xml = Writer(
            text: "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<ha_liveset_info version=\"1.0\">\n"
        )
        let (all, live) = (HostSet(first: uuids.count), status.view.liveness)
        xml.add("status", "Online")
        xml.group("localhost") { identify(status.own, &$0) }
        for host in all {
            xml.group("host") { xml in
                let peer = status.peers[host]
                identify(host, &xml)
                xml.add("liveness", live.contains(host))
                xml.add("master", master == host)
                xml.add("statefile_access", live.contains(host) && hasStatefile(host))
                xml.add("statefile_corrupted", live.contains(host) && status.elsewhere.contains(host))
                xml.add("excluded", !live.contains(host) && peer.phase == .left)
            }
        }
        xml.group("raw_status_on_local_host") { xml in
            var heartbeat = LatencyRange()
            let delay = longestSilence(\.lastHeartbeat) - status.timing.heartbeatInterval
            heartbeat.record(expectedInterval + max(delay, .zero))
            xml.add("statefile_latency", statefile)
            xml.add("heartbeat_latency", heartbeat)
            xml.add("Xapi_healthcheck_latency", toolstack.latency)
            let lists = lists
            for host in all {
                xml.group("host_raw_data") { addRawData(host, lists[host.row], &$0) }
            }
        }
        xml.group("timeout") { xml in
            let times = status.timing
            let spans = [times.networkTimeout, times.grace, checkTimeout, times.watchdog, times.watchdog]
            for (name, span) in zip(["T1", "T2", "T3", "Wh", "Ws"], spans) {
                xml.add(name, span.inMilliseconds)
            }
        }
        xml.group("warning_on_local_host", addWarnings)
        return xml.text + "</ha_liveset_info>\n"
    }

    /// Whether `host` reaches the statefile.
    ///
    /// A host without storage cannot see the others' slots, but a grant shows that they have storage.
    private func hasStatefile(_ host: HostIndex) -> Bool {
        let peer = status.peers[host]
        return peer.isStorageLive || host != status.own && peer.isHeard && status.leaseGround == .vouched
    }

    private func identify(_ host: HostIndex, _ xml: inout Writer) {
        xml.add("HostID", uuids[host.row])
        xml.add("HostIndex", host.row)
    }

    private func age(_ instant: MonotonicInstant?) -> Int {
        instant.map { max(0, (status.takenAt - $0).inMilliseconds) } ?? -1
    }

    private func longestSilence(_ lastSign: (PeerStatus) -> MonotonicInstant?) -> TimeSpan {
        .milliseconds(status.view.members.reduce(0) { max($0, age(lastSign(status.peers[$1]))) })
    }

    /// Whom a host hears, and whose slots it sees change.
    private typealias Lists = (heartbeat: HostSet, statefile: HostSet)

    /// The lists by row, as far as they fit; XAPI reads only those of heartbeats.
    ///
    /// This host comes first, and then the hosts that miss a peer.
    private var lists: [Lists] {
        let live = status.view.liveness
        var lists = [Lists](repeating: (HostSet(), HostSet()), count: uuids.count)
        var room = hasAllLists ? Int.max : LivesetXML.sizeLimit - 2000 - uuids.count * 1000
        func fitting(_ hosts: HostSet) -> HostSet {
            // Each list is written twice, with 37 bytes for a host.
            room -= hosts.count * 2 * 37
            return room < 0 ? HostSet() : hosts
        }
        func heard(by host: HostIndex) -> HostSet { status.peers[host].hears.union(HostSet(host)) }
        func rank(_ host: HostIndex) -> Int {
            host == status.own ? 0 : heard(by: host).intersection(live) == live ? 2 : 1
        }
        let order = live.sorted { rank($0) < rank($1) }
        for host in order { lists[host.row].heartbeat = fitting(heard(by: host)) }
        // A round reads every slot, so the hosts that write to the same statefile all see each other.
        let writers = order.filter { hasStatefile($0) && !status.elsewhere.contains($0) }
        let seen = writers.reduce(HostSet()) { $0.union(HostSet($1)) }
        for host in writers { lists[host.row].statefile = fitting(seen) }
        return lists
    }

    private func addRawData(_ host: HostIndex, _ lists: Lists, _ xml: inout Writer) {
        let (peer, isOwn) = (status.peers[host], host == status.own)
        identify(host, &xml)
        xml.add(
            "time_since_last_update_on_statefile",
            age(isOwn ? status.lastGoodRound : peer.lastSlotChange)
        )
        xml.add("time_since_last_heartbeat", isOwn ? 0 : age(peer.lastHeartbeat))
        xml.add("time_since_xapi_restart_first_attempted", age(isOwn ? toolstack.restartedAt : nil))
        let error = (isOwn ? toolstack.error ?? "" : "").utf8.filter {
            (32..<127).contains($0) && !"&<>".utf8.contains($0)
        }
        xml.add("xapi_error_string", String(decoding: error.prefix(100), as: UTF8.self))
        for (kind, hosts) in [("heartbeat", lists.heartbeat), ("statefile", lists.statefile)] {
            let text = hosts.map { uuids[$0.row] }.joined(separator: " ")
            xml.add(kind + "_active_list_on_heartbeat", text)
            xml.add(kind + "_active_list_on_statefile", text)
        }
    }

    private func addWarnings(_ xml: inout Writer) {
        let times = status.timing
        let check = max(toolstack.latency.last, age(toolstack.checkingSince))
        xml.add("statefile_lost", !status.isStorageLive)
        xml.add("heartbeat_approaching_timeout", longestSilence(\.lastHeartbeat) > times.networkTimeout / 2)
        xml.add(
            "statefile_approaching_timeout",
            status.isStorageLive && longestSilence(\.lastSlotChange) > times.grace / 2
        )
        xml.add(
            "Xapi_healthcheck_approaching_timeout",
            toolstack.error != nil || check > checkTimeout.inMilliseconds / 2
        )
        xml.add("network_bonding_error", isBondDegraded)
    }
}
