extension PoolBackup {
    /// Splits the backup into portions of about `limitBytes`, to be imported in order.
    ///
    /// An import keeps existing VMs, so it can be repeated. The first portion has the settings.
    package func portions(limitBytes: Int = PoolBackup.portionBytes, sizeOf: (Registration) -> Int?)
        -> [PoolBackup]
    {
        var portions: [PoolBackup] = []
        var portion = self
        portion.vms = []
        portion.configuration = nil
        var bytes = 0
        for vm in vms {
            let size = sizeOf(vm) ?? limitBytes
            if bytes + size > limitBytes, !portion.vms.isEmpty {
                portions.append(portion)
                portion.vms = []
                portion.settings = nil
                bytes = 0
            }
            portion.vms.append(vm)
            bytes += size
        }
        return portions + [portion]
    }

}
