import CLab

/// The network faults of loopback mode: the library of `SkewedClock` drops datagrams as a host sends them.
package enum LoopbackLoss {
    /// Sets how many datagrams the host of this page loses on their way to another host.
    ///
    /// The corresponding C function is `clab_loss_set`.
    package static func set(_ page: String, link: Int, to host: Int, percent: Int) throws(LabError) {
        let outcome = unsafe clab_loss_set(page, Int32(link), Int32(host), UInt8(clamping: percent))
        guard outcome == 0 else { throw LabError("set the loss in \(page)", errorNumber: outcome) }
    }
}
