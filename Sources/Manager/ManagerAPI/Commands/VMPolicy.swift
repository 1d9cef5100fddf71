/// How the pool watches a VM; nil stands for the default, or in a change for "leave it as it is".
package struct VMPolicy: Codable, Hashable, Sendable {
    /// What happens to a VM when its host shuts down.
    package enum HostShutdown: String, Codable, Sendable {
        /// It migrates away. If it cannot, it is treated as under `restart`.
        case migrate
        /// It is shut down and started elsewhere. If no host can take it, it waits.
        case restart
        /// It is shut down, and started when its host is back.
        case wait
    }

    /// Whether a VM boots elsewhere before its failed host is certified dead ([ACT-4]).
    package enum EarlyStart: String, Codable, Sendable {
        case off
        /// It boots once the old copy is shut out of its disks, and gets its links with the certificate.
        case linksDown = "links-down"
    }

    /// The text of a `ReadinessCheck`; empty for none.
    package var ready: String?
    /// How long later restart groups wait for readiness at most; default 300.
    package var readyTimeoutSeconds: Int?
    /// How long the guest agent may be silent before the VM is restarted; 0, the default, turns this off.
    package var heartbeatSeconds: Int?
    /// How many such restarts are made within an hour; default 3.
    package var restartBudget: Int?
    /// The default is `migrate`.
    package var onHostShutdown: HostShutdown?
    /// Overrides the pool's `on-guest-storage-loss`; 0 means wait.
    package var storageLossSeconds: Int?
    /// The default is `off`.
    package var earlyStart: EarlyStart?

    package init() {}

    package mutating func apply(_ change: VMPolicy) {
        ready = change.ready ?? ready
        readyTimeoutSeconds = change.readyTimeoutSeconds ?? readyTimeoutSeconds
        heartbeatSeconds = change.heartbeatSeconds ?? heartbeatSeconds
        restartBudget = change.restartBudget ?? restartBudget
        onHostShutdown = change.onHostShutdown ?? onHostShutdown
        storageLossSeconds = change.storageLossSeconds ?? storageLossSeconds
        earlyStart = change.earlyStart ?? earlyStart
    }

    /// What is wrong with these values; nil if nothing is.
    package var refusal: String? {
        if let ready, !ready.isEmpty, ReadinessCheck(ready) == nil {
            return "ready = '\(ready.prefix(80))' is none of agent, tcp:ADDRESS:PORT and program:/PATH"
        }
        let ranges = [
            ("ready-timeout", readyTimeoutSeconds, 1...3600),
            ("guest-heartbeat", heartbeatSeconds == 0 ? nil : heartbeatSeconds, 10...3600),
            ("restart-budget", restartBudget, 0...100),
            ("on-guest-storage-loss", storageLossSeconds, 0...86_400),
        ]
        for case (let name, let value?, let range) in ranges where !range.contains(value) {
            return "\(name) = \(value) is not in \(range.lowerBound) ... \(range.upperBound)"
        }
        return nil
    }
}

/// How a host finds out that a VM which it has started serves its clients.
package enum ReadinessCheck: Hashable, Sendable {
    /// The guest agent answers.
    case agent
    /// The port accepts a connection.
    case tcp(address: String, port: UInt16)
    /// The program exits with status 0. It runs on the VM's host, with the VM's name as its argument.
    case program(String)

    package init?(_ text: String) {
        guard text.utf8.count <= 256, !text.utf8.contains(0) else { return nil }
        if text == "agent" {
            self = .agent
        } else if text.hasPrefix("program:/") {
            self = .program(String(text.dropFirst(8)))
        } else {
            guard text.hasPrefix("tcp:"), let colon = text.lastIndex(of: ":"),
                let port = UInt16(text[colon...].dropFirst()), port > 0, text[..<colon].count > 4
            else { return nil }
            self = .tcp(address: text[..<colon].dropFirst(4).filter { $0 != "[" && $0 != "]" }, port: port)
        }
    }
}
