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
    package init(source: StatefileSource, keys: RecordKeys) {
        self.source = source
        self.keys = keys
    }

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
            guard let wanted = trial.generation else { return source.obstacleToFormatting() }
            var device = try source.device(for: StatefileUse(.readWrite, .tool))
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

}
