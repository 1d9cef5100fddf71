import LinuxPlatform
package import ManagerCore
import MessageAuthentication
import RecordStorage
package import Statefile
import StatefileLayout

/// The record areas on a real statefile, under the pool's present keys; one thread uses it.
package final class RecordMedium {
    /// The host table.
    private(set) var hostNames: [String]
    /// The row of the host that this medium writes for.
    let own: Int
    let session: RecordSession
    package var budget: RecordBudget { areas.budget }

    private let areas: RecordAreas<HMACAuthenticator>
    private let keys: RecordKeys
    private var seenKeys = 0

    /// Opens the statefile and finds `hostName` in its host table.
    package init(source: StatefileSource, hostName: String, keys: RecordKeys) throws(RecordError) {
        session = try RecordSession(source: source, keys: keys)
        hostNames = keys.refresh() ?? session.header.hostNames
        guard let own = hostNames.firstIndex(of: hostName), hostNames.count <= session.header.hostNames.count
        else {
            throw .device(
                "host.name = \"\(hostName)\" is not in the host table of the statefile \(source)"
                    + " (\(hostNames.joined(separator: ", "))); fix the name"
            )
        }
        self.own = own
        self.keys = keys
        areas = RecordAreas(
            codec: session.header.codec,
            own: own,
            device: session,
            coding: LibraryCoding(),
            authenticator: HMACAuthenticator(following: keys.live),
            wallSeconds: WallClock.secondsSince1970
        )
    }

    /// Reads what `scope` names, and returns every area.
    package func readAreas(_ scope: ReadingScope = ReadingScope()) throws(RecordError) -> [AreaContent] {
        hostNames = keys.refresh() ?? hostNames
        // This also answers an iSCSI target's pings while there is nothing to read.
        try session.reopenIfNeeded()
        return try areas.read(scope, rowCount: hostNames.count)
    }

    /// Writes this host's area durably, and returns its sequence.
    @discardableResult
    package func write(_ payload: RecordPayload) throws(RecordError) -> UInt64 {
        _ = keys.refresh()
        _ = keys.live.news(since: &seenKeys)
        try session.reopenIfNeeded()
        let sequence = try areas.write(payload)
        _ = keys.refresh()
        guard keys.live.news(since: &seenKeys) != nil else { return sequence }
        // Write again, because the key changed meanwhile and the write may have used the old key ([CONF-4]).
        return try write(payload)
    }
}
