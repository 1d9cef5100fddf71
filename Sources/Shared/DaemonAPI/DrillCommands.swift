/// The fault that a drill causes on one host.
package enum DrillFault: String, Codable, Sendable, CaseIterable {
    /// The host is reset at once, without last words.
    case power
    /// Its daemon is killed.
    case daemon

    /// The host is reset, and its VMs restart elsewhere.
    package var resetsHost: Bool { self == .power }
}

/// `drill-outlook`: whether a drill may be held now, and what follows from it.
package struct DrillOutlookCommand: AdminQuestion {
    /// The prediction.
    package typealias Reply = DrillOutlook
    /// The command name on the wire.
    package static let name = "drill-outlook"
    package var host: String
    package var fault: DrillFault

    package init(host: String, fault: DrillFault) { (self.host, self.fault) = (host, fault) }
}

/// What a drill is predicted to do.
package struct DrillOutlook: Codable, Sendable, Equatable {
    /// Something that another host can see.
    package enum Sight: String, Codable, Sendable, CaseIterable {
        case unheard
        case removed
        case certified
        case heardAgain = "heard-again"
    }

    /// A step and its bounds, counted from the fault.
    package struct Step: Codable, Sendable, Equatable {
        package var sight: Sight
        package var earliestMilliseconds: Int
        package var latestMilliseconds: Int

        package init(_ sight: Sight, earliestMilliseconds: Int, latestMilliseconds: Int) {
            self.sight = sight
            (self.earliestMilliseconds, self.latestMilliseconds) = (earliestMilliseconds, latestMilliseconds)
        }
    }

    package var steps: [Step] = []

    package init() {}
}

/// The order for one drill, which only one run of one daemon in one view carries out, and only once.
///
/// It is also the command `drill` of that daemon.
package struct DrillOrder: AdminCommand, Hashable {
    /// The acknowledgement.
    package typealias Reply = Accepted
    /// The command name on the wire.
    package static let name = "drill"
    package var host = ""
    /// A `DrillFault`, as text so that an older manager can read a report with a newer fault.
    package var fault = ""
    /// The nonce of the daemon's run.
    package var nonce = ""
    package var epoch: UInt64 = 0
    /// The order is void after this time on that host's clock, in seconds since 1970.
    package var untilWallSeconds: Int64 = 0
    /// The operator, for the log.
    package var by: String?

    package init() {}
}
