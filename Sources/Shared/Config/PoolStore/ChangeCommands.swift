package import DaemonAPI
package import PoolChange

/// Hands a change of the pool configuration to the daemon; `ConfigurationCommand` tells what becomes of it.
package struct ChangeCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "pool-change"
    package var request: ChangeRequest
    /// The id of the configuration that the request was made for; nil if it fits any.
    package var basis: UInt32?

    package init(_ request: ChangeRequest, basis: UInt32?) {
        self.request = request
        self.basis = basis
    }
}

/// Asks the daemon for the pool configuration and the state of its changes.
package struct ConfigurationCommand: AdminCommand {
    package typealias Reply = ConfigurationReport
    package static let name = "pool-configuration"

    package init() {}
}

/// The pool configuration as one host has it.
package struct ConfigurationReport: Codable, Sendable {
    /// The newest decided configuration, without its keys.
    package var configuration: PoolConfiguration
    /// The tickets of this host's requests that are neither decided nor refused.
    package var openTickets: [String] = []
    /// Why requests were refused, by ticket.
    package var refusals: [String: String] = [:]
    /// The tickets of the refused requests that are worth repeating.
    package var temporaryRefusals: [String]?
    /// The members that do not have the configuration fully in force yet.
    package var waitingFor: [String] = []
    /// Whether this host can propose a change now.
    package var takesPart = false
    package var statefile = ""

    package init(_ configuration: PoolConfiguration) {
        self.configuration = configuration
        (self.configuration.keys.current, self.configuration.keys.other) = ("", nil)
        self.configuration.keys.kept = []
    }
}

/// Asks the daemon which versions the hosts run.
package struct VersionsCommand: AdminQuestion {
    package typealias Reply = VersionsReport
    package static let name = "pool-versions"

    package init() {}
}

/// The versions of a pool's hosts, as their slots state them ([VIEW-7]).
package struct VersionsReport: Codable, Sendable, Equatable {
    package struct Host: Codable, Sendable, Equatable {
        package var name: String
        package var isMember: Bool
        /// The host's version of Holdfast; nil if its daemon does not state one.
        package var version: String?
        /// The newest feature level that the host supports; nil if its daemon never ran.
        package var featureLevel: Int?

        package init(name: String, isMember: Bool, version: String?, featureLevel: Int?) {
            (self.name, self.isMember, self.version, self.featureLevel) = (
                name, isMember, version, featureLevel
            )
        }
    }

    /// The feature level that the pool uses.
    package var featureLevel: Int
    /// The newest version that any host runs.
    package var newestVersion: String?
    package var hosts: [Host]

    package init(featureLevel: Int, newestVersion: String?, hosts: [Host]) {
        (self.featureLevel, self.newestVersion, self.hosts) = (featureLevel, newestVersion, hosts)
    }
}
