import Config
import Control
import DaemonAPI
import LivesetEngine
import PoolModel

extension Bridge {
    /// Wakes the manager for news; if that fails, the manager learns the news at its next poll.
    mutating func wakeManager(_ status: EngineStatus?) {
        guard let status, let rows = parts.areaNews?.consume() else { return }
        let present = (status.view.epoch, status.liveset, status.isActingMaster)
        let isNews = shownToManager.map { $0 != present } ?? false
        shownToManager = present
        guard isNews || !rows.isEmpty, shared.settings.xapi == nil else { return }
        AdminClient.notify(WakeCommand(rows: rows.map(\.row)), at: shared.settings.paths.managerSocket)
    }
}
