import ByteFormat
package import LinuxPlatform
package import ManagerAPI
import MessageAuthentication
import PoolModel
package import Statefile
import StatefileLayout
import Synchronization

/// Tries another statefile as this host's daemon would use it, before a pool moves there.
///
/// It has its own thread, because the test may hang.
package final class StatefileProbe: Sendable {
    private struct SharedState {
        var wanted: StatefileTrial?
        var answer: StatefileTrialAnswer?
    }
    private let shared = Mutex(SharedState())
    private let waker: Waker
    private let source: StatefileSource
    private let keys: RecordKeys

    /// Starts its thread, which lives as long as the process; `source` supplies this host's credentials.
    package init(source: StatefileSource, keys: RecordKeys) throws(SystemError) {
        (self.source, self.keys) = (source, keys)
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-probe") { [self] in
            while true {
                if let trial = shared.withLock({ $0.wanted }), shared.withLock({ $0.answer?.id }) != trial.id
                {
                    let error = failure(with: trial)
                    shared.withLock { $0.answer = StatefileTrialAnswer(id: trial.id, error: error) }
                }
                _ = waker.wait(until: BootClock().now() + .seconds(60))
            }
        }
    }

    /// What this host found; nil while it tries.
    ///
    /// Does not block.
    package func answer(to trial: StatefileTrial) -> StatefileTrialAnswer? {
        let (isNew, answer) = shared.withLock { shared in
            let isNew = shared.wanted != trial
            shared.wanted = trial
            return (isNew, shared.answer)
        }
        if isNew { waker.wake() }
        return answer?.id == trial.id ? answer : nil
    }

    private func failure(with trial: StatefileTrial) -> String? {
        var source = source
        do throws(StatefileAddressError) {
            source.address = try StatefileAddress(trial.address)
        } catch {
            return "the address '\(trial.address)' \(error)"
        }
        do throws(StatefileError) {
            var device = try source.device(for: StatefileUse(.readWrite, .tool))
            guard let wanted = trial.generation else { return try reach(&device) }
            _ = try device.open(until: ToolTimeouts.deadline)
            _ = keys.refresh()
            var authenticator = HMACAuthenticator(following: keys.live)
            let header = try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
            guard header.generation.uuid == wanted else {
                return "\(source) leads this host to another place: the statefile there is not the new one"
            }
            try device.proveWriting(until: ToolTimeouts.deadline)
            return nil
        } catch {
            return error.description
        }
    }

    /// Opens the statefile; if the file does not exist yet, its folder is enough.
    private func reach(_ device: inout TransportDevice) throws(StatefileError) -> String? {
        do throws(StatefileError) {
            _ = try device.open(until: ToolTimeouts.deadline)
            return nil
        } catch {
            guard case .cannotOpen(let cause) = error, cause.code == 2 else { throw error }
            if device.facts.kind == .nfs { return nil }
            let folder = device.place.split(separator: "/").dropLast().joined(separator: "/")
            guard (try? FileStatus.of("/" + folder)) == nil else { return nil }
            throw error
        }
    }
}
