/// Why a host does without the gate, and is reset when its lease ends ([GATE-1]).
package struct GateObstacle: Error, Codable, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: String, Codable, CaseIterable, Sendable {
        case switchedOff = "switched-off"
        case xapi
        /// The host has a card that reaches storage or a network without the kernel's network stack.
        case card
        case remoteRoot = "remote-root"
        case shapingQueue = "shaping-queue"
        /// The heartbeats pass no port.
        case loopback
        /// The kernel or a program does not provide a barrier.
        case unavailable
        case markUnseen = "mark-unseen"
        /// The route to a peer would end in an outage, and not come back behind a closed gate.
        case routingDaemon = "routing-daemon"
        case vmDevice = "vm-device"
        case vmDisk = "vm-disk"
        /// The server of a disk is this host itself.
        case ownServer = "own-server"
    }

    package var kind: Kind
    /// The card, port, host, VM or disk; for `unavailable`, the error.
    package var subject: String

    package init(_ kind: Kind, _ subject: String = "") {
        self.kind = kind
        self.subject = subject
    }

    package var description: String {
        switch kind {
        case .switchedOff: "fencing.gate is off"
        case .xapi: "a host of XAPI has none"
        case .card: "\(subject) could reach storage or a network past it"
        case .remoteRoot: "the host's root file system is not on a local disk"
        case .shapingQueue: "port \(subject) can hold packets back"
        case .loopback: "the heartbeats use no network port"
        case .unavailable: "it cannot be set up: \(subject)"
        case .markUnseen: "no heartbeat is seen to pass it; a tunnel or a router VM can prevent that"
        case .routingDaemon:
            "the route to \(subject) comes from a routing daemon, which a closed gate would cut off"
        case .vmDevice: "\(subject), which could write or send past it"
        case .vmDisk: "the writes to \(subject) are not known to pass it"
        case .ownServer: "this host itself serves \(subject)"
        }
    }
}

/// Whether all writes and traffic of some VMs, or to some disk, pass the gate.
package enum GatePassage: Codable, Hashable, Sendable {
    case passes
    /// A disk is still being examined.
    case unknown
    case bypasses(GateObstacle)

    /// The passage of both together.
    package func and(_ other: GatePassage) -> GatePassage {
        if case .bypasses = self { return self }
        return other == .passes ? self : other
    }
}

/// The state of a host's gate.
package struct GateReport: Codable, Equatable, Sendable {
    /// Why the host has no gate; nil if it has a gate, or if that is not known yet.
    package var obstacle: GateObstacle?
    /// For how long the host has been cut off; nil unless it waits behind its closed gate.
    package var isolatedMilliseconds: Int?
    /// The host is cut off, but runs no VM of the pool, so its gate is open; nil for false.
    package var isOpen: Bool?
    /// The last isolation that has ended in this run of the daemon.
    package var lastIsolation: Isolation?

    /// A time for which a host was cut off, and after which its VMs went on.
    package struct Isolation: Codable, Equatable, Sendable {
        package var lengthMilliseconds: Int
        /// How long ago the isolation ended.
        package var ageMilliseconds: Int

        package init(lengthMilliseconds: Int, ageMilliseconds: Int) {
            self.lengthMilliseconds = lengthMilliseconds
            self.ageMilliseconds = ageMilliseconds
        }
    }

    package init() {}
}
