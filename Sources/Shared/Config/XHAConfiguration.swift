package import PoolModel

/// The settings that apply only under XAPI.
package struct XAPISettings: Sendable, Equatable {
    package var generation = PoolGeneration(0)
    /// The UUIDs of the pool's hosts, in the order of their rows.
    package var hosts: [String] = []
    /// The interval that XAPI expects between heartbeats.
    package var heartbeatInterval = TimeSpan.zero
    package var bootTimeout = TimeSpan.zero
    package var enableTimeout = TimeSpan.zero
    package var checkInterval = TimeSpan.zero
    package var checkTimeout = TimeSpan.zero
    package var restartAttempts = 0
    package var restartTimeout = TimeSpan.zero
    /// The port below the management network; it need not be known to the kernel.
    package var physicalInterface = ""
    /// Whether a change of the liveset wakes XAPI's monitor.
    package var wakes = true
    /// Whether the liveset tells whom each host hears, however long that makes it.
    package var hasAllPeerLists = false
    /// Whether a host fences itself when XAPI keeps failing, as under xhad.
    package var fencesOnFailure = false
    /// Whether the key is derived from the pool secret.
    package var derivesKey = true
}

/// The content of XAPI's `xhad.conf`, with xhad's defaults; unknown elements are ignored.
struct XHAConfiguration {
    var xapi = XAPISettings()
    var addresses: [String: NetworkAddress] = [:]
    var own = ""
    var port: UInt16 = 0
    var interface = ""
    var statefile = ""
    /// T: the longer of the heartbeat and statefile timeouts, which XAPI writes as equal.
    var timeout = TimeSpan.zero
    private var mistakes: [ConfigMistake] = []

    init(_ text: String, file: String) throws(ConfigError) {
        do throws(XMLNode.Malformed) { read(try XMLNode(parsing: text)) } catch {
            complain("", nil, "this is not valid XML: \(error.reason)")
        }
        guard mistakes.isEmpty else { throw ConfigError(file: file, mistakes: mistakes) }
    }

    private mutating func read(_ root: XMLNode) {
        guard root.name == "xhad-config", root.attributes["version"] == "1.0" else {
            return complain(
                root.name,
                root.attributes["version"],
                "the root must be <xhad-config version=\"1.0\">"
            )
        }
        xapi.generation = PoolGeneration(uuid(root, "common-config/GenerationUUID"))
        port = UInt16(number(root, "common-config/UDPport", default: nil, in: 1...65535))
        readHosts(root["common-config"]?.children.filter { $0.name == "host" } ?? [])
        readParameters(root)
        let local = "local-config/localhost/"
        own = PoolGeneration(uuid(root, local + "HostID")).uuid
        if !xapi.hosts.contains(own) {
            complain(local + "HostID", own, "is not among the hosts of common-config")
        }
        interface = root[local + "HeartbeatInterface"]?.text ?? ""
        if interface.isEmpty {
            complain(local + "HeartbeatInterface", nil, "must name the management interface")
        }
        xapi.physicalInterface = root[local + "HeartbeatPhysicalInterface"]?.text ?? ""
        statefile = root[local + "StateFile"]?.text ?? ""
        if !statefile.hasPrefix("/") { complain(local + "StateFile", statefile, "must be an absolute path") }
        if let mode = root[local + "WatchdogMode"]?.text, mode != "HYPERVISOR" {
            complain(
                local + "WatchdogMode",
                mode,
                "must be HYPERVISOR, because Holdfast always needs a watchdog"
            )
        }
    }

    private mutating func readHosts(_ hosts: [XMLNode]) {
        if !(1...HostIndex.limit).contains(hosts.count) {
            complain(
                "common-config/host",
                nil,
                "a pool has 1 to \(HostIndex.limit) hosts, not \(hosts.count)"
            )
        }
        for (index, host) in hosts.enumerated() {
            let place = "common-config/host[\(index + 1)]/"
            let name = PoolGeneration(uuid(host, "HostID", below: place)).uuid
            if xapi.hosts.contains(name) { complain(place + "HostID", name, "is listed twice") }
            xapi.hosts.append(name)
            let text = host["IPaddress"]?.text
            guard let address = NetworkAddress(text ?? "") else {
                complain(place + "IPaddress", text, "must be a numeric IPv4 or IPv6 address")
                continue
            }
            let obstacle =
                addresses.values.contains(address)
                ? "is listed twice" : HeartbeatNetwork.obstacle(toPeer: address, addresses[xapi.hosts[0]])
            if let obstacle { complain(place + "IPaddress", text, obstacle) }
            addresses[name] = address
        }
        xapi.hosts.sort()
    }

    private mutating func readParameters(_ root: XMLNode) {
        let place = "common-config/parameters/"
        func seconds(_ name: String, _ standard: Int) -> TimeSpan {
            .seconds(Double(number(root, place + name, default: standard, in: 1...86_400)))
        }
        timeout = max(seconds("HeartbeatTimeout", 30), seconds("StateFileTimeout", 30))
        (xapi.bootTimeout, xapi.enableTimeout) = (
            seconds("BootJoinTimeout", 90), seconds("EnableJoinTimeout", 90)
        )
        xapi.heartbeatInterval = seconds("HeartbeatInterval", 4)
        xapi.checkInterval = seconds("XapiHealthCheckInterval", 60)
        xapi.checkTimeout = seconds("XapiHealthCheckTimeout", 10)
        xapi.restartTimeout = seconds("XapiRestartTimeout", 30)
        xapi.restartAttempts = number(root, place + "XapiRestartAttempts", default: 1, in: 0...1000)
        // These parameters are only checked. Holdfast derives its own intervals and watchdog timeout from T.
        let unused = [
            "StateFileInterval", "HeartbeatWatchdogTimeout", "StateFileWatchdogTimeout",
            "XapiLicenseCheckTimeout",
        ]
        for name in unused { _ = seconds(name, 1) }
    }

    private mutating func number(_ node: XMLNode, _ path: String, default: Int?, in range: ClosedRange<Int>)
        -> Int
    {
        let text = node[path]?.text
        if let value = text.map({ Int($0) }) ?? `default`, range.contains(value) { return value }
        complain(path, text, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        return range.lowerBound
    }

    private mutating func uuid(_ node: XMLNode, _ path: String, below place: String = "") -> UInt128 {
        let digits = node[path]?.text.filter { $0 != "-" } ?? ""
        if digits.count == 32, let value = UInt128(digits, radix: 16) { return value }
        complain(place + path, node[path]?.text, "must be a UUID of 32 hex digits")
        return 0
    }

    private mutating func complain(_ element: String, _ value: String?, _ problem: String) {
        mistakes.append(ConfigMistake(key: element, value: value.map { "\"\($0)\"" }, problem: problem))
    }
}
