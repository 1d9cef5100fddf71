import CLab

/// The boot clock that one host's programs see: the machine's clock at an adjustable rate.
///
/// A shared memory page holds the rate, and a library preloaded into the host's programs applies it. Changing
/// the rate never makes the clock jump. The lab's own programs see the machine's clock.
package enum SkewedClock {
    /// The file name of the library that is preloaded.
    package static let library = "libholdfast-lab-clock.so"

    /// The largest drift that the protocol assumes (rho).
    package static let mostPartsPerMillion = 500

    /// Sets the drift of this page's clock: positive is fast and negative is slow.
    ///
    /// The corresponding C function is `clab_clock_set`.
    package static func drift(_ page: String, partsPerMillion: Int) throws(LabError) {
        let outcome = unsafe clab_clock_set(page, Int64(partsPerMillion) * 1000)
        guard outcome == 0 else { throw LabError("set the clock in \(page)", errorNumber: outcome) }
    }
}
