import ByteFormat
import LinuxPlatform
package import ManagerAPI
import MessageAuthentication
import PoolModel
package import Statefile
import StatefileLayout

/// Tries another statefile as this host's daemon would use it, before a pool moves there.
package struct StatefileProbe: Sendable {
    private let source: StatefileSource
    private let keys: RecordKeys

    /// `source` supplies this host's credentials.
    package init(source: StatefileSource, keys: RecordKeys) { (self.source, self.keys) = (source, keys) }

    /// Why this host cannot use the statefile; nil if it can.
    ///
    /// It may hang.
    package func failure(with trial: StatefileTrial) -> String? {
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
