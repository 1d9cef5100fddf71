import Config
import DaemonAPI
import LinuxPlatform
import Testing

@testable import DaemonRuntime

/// Mistakes in the heartbeat networks, as the running daemon and the ear on the new address show them.
@Suite struct HearingRuleTests {
    private static func networks(_ bind: String, lab2: String, name: String = "a") throws
        -> [HeartbeatNetwork]
    {
        try DaemonSettings.sample([bind, lab2, "10.0.0.3"], network: name).heartbeat.networks
    }

    /// A daemon on 10.0.0.1 that heard lab2 half a second ago and lab3 long ago.
    private static let running: StatusReport = {
        var network = NetworkReport()
        network.name = "a"
        network.bind = "10.0.0.1:694"
        network.peers = ["lab2": "10.0.0.2:694", "lab3": "10.0.0.3:694"]
        network.heartbeatAgesMilliseconds = ["lab2": 500, "lab3": 60_000]
        var report = StatusReport()
        report.networks = [network]
        return report
    }()

    private static func said(
        _ networks: [HeartbeatNetwork],
        lab2From source: String?,
        deaf: Set<Int> = [],
        _ running: StatusReport? = running
    ) -> [String] {
        let address = source.flatMap { SocketAddress($0, defaultPort: 694) }
        return HearingRule(
            networks: networks,
            sources: [address.map { ["lab2": $0] } ?? [:]],
            deaf: deaf,
            running: running,
            timeoutMilliseconds: 3000
        ).mistakes.map(\.description)
    }

    @Test func whatWasRightStaysRight() throws {
        let networks = try Self.networks("10.0.0.1", lab2: "10.0.0.2")
        #expect(Self.said(networks, lab2From: "10.0.0.2") == [])
        // Addresses may be translated in transit, so a working path is trusted.
        #expect(Self.said(networks, lab2From: "10.9.9.9") == [])
        // Without the right to listen in, the running daemon's word counts for the same address.
        #expect(Self.said(networks, lab2From: nil, deaf: [0]) == [])
    }

    @Test func anAddressOrPortWhereNobodySendsIsReported() throws {
        for deaf in [[], [0]] as [Set<Int>] {
            let said = Self.said(try Self.networks("10.0.0.11", lab2: "10.0.0.2"), lab2From: nil, deaf: deaf)
            #expect(said.count == 1)
            #expect(
                said[0].hasPrefix(
                    "heartbeat.network.a.addresses.lab1 = \"10.0.0.11:694\": no heartbeat of lab2"
                )
            )
            #expect(said[0].contains("the running daemon hears lab2 on 10.0.0.1:694"))
        }
    }

    @Test func aPeersWrongAddressIsReported() throws {
        let networks = try Self.networks("10.0.0.1", lab2: "10.0.0.22")
        for running in [Self.running, nil] {
            let said = Self.said(networks, lab2From: "10.0.0.2", running)
            #expect(said.count == 1)
            #expect(
                said[0].hasPrefix("heartbeat.network.a.addresses.lab2 = \"10.0.0.22:694\": its heartbeats")
            )
            #expect(said[0].contains("10.0.0.2:694"))
        }
    }

    @Test func aNetworkOfAnotherNameHasToReachWhomTheRunningDaemonHears() throws {
        let networks = try Self.networks("10.1.0.1", lab2: "10.0.0.2", name: "b")
        #expect(Self.said(networks, lab2From: "10.0.0.2") == [])
        let said = Self.said(networks, lab2From: nil)
        #expect(said.count == 1)
        #expect(said[0].contains("no heartbeat of lab2 arrives over any of these networks"))
        // Nobody was heard before: nothing is known against it.
        #expect(Self.said(networks, lab2From: nil, nil) == [])
    }
}
