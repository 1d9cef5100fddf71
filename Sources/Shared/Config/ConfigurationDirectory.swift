import Control
package import LinuxPlatform
package import PoolChange
import Statefile

/// This host's copies of the pool configuration: the one in use, and proposals that it has agreed to.
///
/// The copies hold the pool's keys, so only root can read them. Every call blocks on the disk.
package struct ConfigurationDirectory: Sendable {
    private let directory: String
    private static let currentName = "configuration.json"
    /// The file that marks this host as removed; packaging/package-step looks for it too.
    private static let markName = "removed"
    /// What the operator of a removed host needs to know.
    package static let removal =
        "this host was removed from the pool or replaced by another machine, so it stays out; remove the package"
        + " holdfast, or run 'holdfast pool join --force' with a new token"
    /// How many proposals are kept at most.
    private static let proposalLimit = 16

    init(_ stateDirectory: String) { directory = stateDirectory + "/pool" }

    /// The file with the configuration in use.
    package var path: String { directory + "/" + Self.currentName }

    package func current() throws(ConfigError) -> PoolConfiguration { try read(path) }

    /// The proposal with this id; nil if this host has not stored it.
    package func proposal(_ id: UInt32) -> PoolConfiguration? {
        guard let found = try? read("\(directory)/\(id).json"), found.id == id else { return nil }
        return found
    }

    /// Stores a proposal durably.
    package func keep(_ proposal: PoolConfiguration) throws(SystemError) {
        for name in proposalNames.dropLast(Self.proposalLimit - 1) {
            try SmallFile.remove("\(directory)/\(name)")
        }
        try write(proposal, as: "\(proposal.id).json")
    }

    /// Makes `configuration` the one in use, and removes all proposals.
    package func use(_ configuration: PoolConfiguration) throws(SystemError) {
        if isRetired { try SmallFile.remove("\(directory)/\(Self.markName)") }
        try write(configuration, as: Self.currentName)
        for name in proposalNames { try SmallFile.remove("\(directory)/\(name)") }
    }

    /// Whether the pool has removed this host, which has not joined a pool since.
    var isRetired: Bool { SmallFile.exists("\(directory)/\(Self.markName)") }

    /// Forgets the pool's keys, and leaves a mark; without it, the daemon would wait for a new copy.
    package func retire() throws(SystemError) {
        for name in [Self.currentName] + proposalNames { try SmallFile.remove("\(directory)/\(name)") }
        try WholeFile.write([], as: Self.markName, in: directory)
    }

    private struct Memory: Codable {
        /// The `PoolHost.identity` of the host, which is new in each pool that it joins.
        var identity: String
        var memory: StatefileMemory
    }

    /// What this host remembers of its statefile; nothing if the file is missing, damaged or another's.
    package func memory(of identity: String) -> StatefileMemory {
        let found = try? Memory(jsonBytes: SmallFile.read(directory + "/statefile.json"))
        return found.flatMap { $0.identity == identity ? $0.memory : nil } ?? StatefileMemory()
    }

    /// Stores the statefile memory durably.
    package func remember(_ memory: StatefileMemory, of identity: String) throws(SystemError) {
        let bytes = (try? Memory(identity: identity, memory: memory).jsonBytes()) ?? []
        try WholeFile.write([bytes], as: "statefile.json", in: directory)
    }

    /// Removes the statefile memory, the host's incarnation number and the address of a moved statefile.
    ///
    /// The manager's copy of the pool record is set aside as `record.json.old`.
    package func forgetFormerPool() throws(SystemError) {
        let (memory, state) = (directory + "/statefile.json", String(directory.dropLast("/pool".count)))
        let files = [memory, IncarnationFile(directory: state).path, CurrentStatefile.file(in: state).path]
        for file in files where SmallFile.exists(file) { try SmallFile.remove(file) }
        guard let copy = try? SmallFile.read(state + "/record.json", limit: 256 << 20) else { return }
        try WholeFile.write([copy], as: "record.json.old", in: state)
        try SmallFile.remove(state + "/record.json")
    }

    /// The proposals' files, oldest first.
    private var proposalNames: [String] {
        let names = ((try? Directory.names(in: directory)) ?? []).filter { $0.first?.isNumber == true }
        return names.map { ($0, (try? FileStatus.of("\(directory)/\($0)"))?.modified ?? 0) }
            .sorted { $0.1 < $1.1 }.map(\.0)
    }

    private func read(_ path: String) throws(ConfigError) -> PoolConfiguration {
        let remedy =
            "; holdfastd fetches it from the statefile when it starts;"
            + " if this host had it, check paths.state-directory"
        let bytes: [UInt8]
        do throws(SystemError) { bytes = try SmallFile.read(path, limit: 1 << 18) } catch {
            throw ConfigError(
                path,
                "this host's copy of the pool configuration cannot be read (\(error))\(remedy)"
            )
        }
        guard let found = PoolConfiguration(json: bytes) else {
            throw ConfigError(path, "this host's copy of the pool configuration is damaged\(remedy)")
        }
        return found
    }

    private func write(_ configuration: PoolConfiguration, as name: String) throws(SystemError) {
        try Directory.make(directory)
        try WholeFile.write([configuration.json], as: name, in: directory)
    }
}

extension PoolConfiguration {
    /// Reads the configuration from JSON; nil if it is malformed.
    package init?(json: [UInt8]) {
        guard let found = try? Self(jsonBytes: json), found.isWellFormed else {
            return nil
        }
        self = found
    }

    /// The configuration as JSON, keys included.
    package var json: [UInt8] { (try? jsonBytes()) ?? [] }
}
