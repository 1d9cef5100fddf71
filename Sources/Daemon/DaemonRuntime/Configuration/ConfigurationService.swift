import Config
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import PoolChange
import PoolModel
import Synchronization

/// Puts each decided pool configuration to use in the running daemon.
///
/// The thread of the `ChangeLoop` may hang on the statefile. So the bridge applies a decision as well, from
/// this host's own disk: a host that has just lost its storage must still follow its peers' new addresses.
final class ConfigurationService: Sendable {
    struct State {
        /// The configuration whose hosts, addresses and keys are in use.
        var applied: PoolConfiguration
        var needsRestart = false
        /// The loop asks for a graceful restart.
        var wantsRestart = false
        /// The view and the phase at which the loop was last woken.
        var seen: (epoch: Epoch, id: UInt32, phase: HostPhase)?
        /// The running tests of proposals, by id.
        var pathProbes: [UInt32: PathProbe] = [:]
        /// Operators' requests that the loop has not taken yet.
        var inbox: [ChangeCommand] = []
        /// What the loop published last.
        var openTickets: [String] = []
        var refusals: [String: String] = [:]
        var temporaryRefusals: [String] = []
    }

    let keys: LiveKeys
    let endpoints: LiveValue<[NetworkEndpoint]>
    let waker: Waker
    let state: Mutex<State>
    let hasKnock = Atomic<Bool>(false)
    /// The settings with which this run started.
    private let started: DaemonSettings
    private let shared: DaemonSharedState

    /// Returns nil for a host whose file holds the whole configuration.
    init?(
        _ shared: DaemonSharedState,
        keys: LiveKeys,
        endpoints: LiveValue<[NetworkEndpoint]>
    ) throws(SystemError) {
        guard let pool = shared.settings.pool else { return nil }
        waker = try Waker()
        self.shared = shared
        self.keys = keys
        self.endpoints = endpoints
        started = shared.settings
        state = Mutex(State(applied: pool))
    }

    /// Notes a probe; it is called on the engine's thread.
    func knock() { if !hasKnock.exchange(true, ordering: .acquiringAndReleasing) { waker.wake() } }

    /// Applies a decision that this host has stored, and wakes the loop for each new view; for the bridge.
    func sync(_ status: EngineStatus) {
        let present = (status.newestEpoch, status.newestConfiguration, status.phase)
        let applied = state.withLock { state -> UInt32? in
            defer { state.seen = present }
            return state.seen.map { $0 == present } == true ? nil : state.applied.id
        }
        guard let applied else { return }
        if applied != status.newestConfiguration, let next = started.configurations.proposal(present.1) {
            // Ignore an error here: the change loop tries again, and reports it.
            _ = try? apply(next)
        }
        waker.wake()
    }

    /// Uses and records `next`, and returns whether all of it is in force.
    func apply(_ next: PoolConfiguration) throws(ChangeRefusal) -> Bool {
        try state.withLock { state throws(ChangeRefusal) in
            guard next.epoch > state.applied.epoch else { return !state.needsRestart }
            let settings = try settings(with: next)
            guard let keySet = KeySet(next.keys) else { throw ChangeRefusal("it holds no valid key") }
            for pathProbe in state.pathProbes.values { pathProbe.end() }
            state.pathProbes = [:]
            keys.replace(with: keySet)
            endpoints.replace(with: settings.endpoints(next.names))
            // The manager reads this file, and must have it before the daemon names a new host.
            do throws(SystemError) { try started.configurations.use(next) } catch {
                throw ChangeRefusal("\(error); repair that file system")
            }
            shared.use(pool: settings)
            state.applied = next
            state.needsRestart = started.needsRestart(for: settings)
            state.wantsRestart = false
            return !state.needsRestart
        }
    }

    /// The settings that this host has with `configuration`.
    func settings(with configuration: PoolConfiguration) throws(ChangeRefusal) -> DaemonSettings {
        do throws(ConfigError) { return try started.with(configuration) } catch {
            throw ChangeRefusal(error.mistakes.map(\.description).joined(separator: "; "))
        }
    }

    /// Whether the loop asks for a graceful restart.
    var wantsRestart: Bool { state.withLock { $0.wantsRestart } }

    /// Puts the restart off until the loop asks again.
    func postponeRestart() { state.withLock { $0.wantsRestart = false } }
}
