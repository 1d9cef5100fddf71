package import DaemonAPI
import Health

/// `metrics`: the manager's share of this host's metrics, as text.
package struct MetricsCommand: AdminQuestion {
    package struct Reply: Codable, Sendable {
        /// Whole metric families, without the closing line of OpenMetrics.
        package var text: String

        package init(text: String) { self.text = text }
    }
    package static let name = "metrics"
    /// Write OpenMetrics instead of Prometheus' text format.
    package var isOpenMetrics: Bool

    package init(isOpenMetrics: Bool) { self.isOpenMetrics = isOpenMetrics }
}

/// `conditions`: what the manager finds wrong now, for `StatusReport.conditions(with:)`.
package struct ConditionsCommand: AdminQuestion {
    package struct Reply: Codable, Sendable, Equatable {
        package var conditions: [Condition]
        /// The warnings that the operator has accepted.
        package var acknowledged: [Condition.Code]

        package init(conditions: [Condition], acknowledged: [Condition.Code] = []) {
            self.conditions = conditions
            self.acknowledged = acknowledged
        }
    }
    package static let name = "conditions"
    package init() {}
}

/// `alerts-status`: the open incident, and how each receiver fares.
package struct AlertsStatusCommand: AdminQuestion {
    package typealias Reply = AlertsReport
    package static let name = "alerts-status"
    package init() {}
}

/// `alerts-test`: send a test message from this host; `alerts-status` shows the outcome.
package struct AlertsTestCommand: AdminCommand {
    /// The state just after the test was queued.
    package typealias Reply = AlertsReport
    package static let name = "alerts-test"
    /// The receiver's name; nil for all.
    package var receiver: String?

    package init(receiver: String?) { self.receiver = receiver }
}

/// The state of this host's alerts.
package struct AlertsReport: Codable, Sendable, Equatable {
    /// This host sends the pool's alerts, because it is the master.
    package var isSender = false
    /// The id of the open incident; nil if there is none.
    package var incident: String?
    /// What is wrong now, as this host sees it.
    package var problems: [String] = []
    /// This host cannot judge the pool now, so `problems` may be incomplete.
    package var isUnknown = false
    package var receivers: [ReceiverReport] = []

    package init() {}
}

/// How the messages of this host to one receiver fare, since the manager's start.
package struct ReceiverReport: Codable, Sendable, Equatable {
    package var name = ""
    /// `mail` or `webhook`.
    package var kind = ""
    package var sentCount: UInt64 = 0
    /// Attempts that failed.
    package var failedCount: UInt64 = 0
    /// Incidents whose last message was given up.
    package var droppedCount: UInt64 = 0
    /// Incidents with news that the receiver has not got yet.
    package var waitingCount = 0
    /// When a message last got through, in seconds since 1970.
    package var lastSentWallSeconds: Int64?
    /// Why the last attempt failed; nil if it succeeded.
    package var error: String?
    /// A test message waits or is being sent.
    package var isTesting = false
    /// Why the last test failed; nil if it succeeded, or if there was none.
    package var testError: String?

    package init() {}
}

/// What the next master needs in order to continue an open incident instead of opening another.
package struct IncidentMark: Codable, Hashable, Sendable {
    package var id: String
    /// When the incident began, in seconds since 1970.
    package var openedWallSeconds: Int64
    /// The incident's highest level so far: `warning`, `error` or `critical`.
    package var level: String
    package var title: String

    package init(id: String, openedWallSeconds: Int64, level: String, title: String) {
        self.id = id
        self.openedWallSeconds = openedWallSeconds
        self.level = level
        self.title = title
    }
}
