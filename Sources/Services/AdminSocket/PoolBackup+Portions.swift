package import AdminProtocol
import FoundationEssentials

extension PoolBackup {
    /// The same in pieces of about `limitBytes` each, to be brought in one after the other.
    ///
    /// What is there already is kept, so all of them may be handed in again. The settings are in the first.
    package func portions(limitBytes: Int = PoolBackup.portionBytes) -> [PoolBackup] {
        let encoder = JSONEncoder()
        var portions: [PoolBackup] = []
        var portion = self
        portion.vms = []
        var bytes = 0
        for vm in vms {
            let size = (try? encoder.encode(vm).count) ?? limitBytes
            if bytes + size > limitBytes, !portion.vms.isEmpty {
                portions.append(portion)
                (portion.vms, portion.settings, bytes) = ([], PoolSettingsChange(), 0)
            }
            portion.vms.append(vm)
            bytes += size
        }
        return portions + [portion]
    }

}
