import FoundationEssentials

/// Decides whether the test suites run that simulate, search or wait for real servers.
///
/// Plain `swift test` skips them. Unoptimised, they take many minutes, and those with servers then miss their
/// deadlines.
package enum Slow {
    /// Whether the build is optimised, or the suites were asked for.
    package static var runs: Bool {
        #if DEBUG
            ProcessInfo.processInfo.environment["HOLDFAST_SLOW_SUITES"] != nil
        #else
            true
        #endif
    }

    /// Why a suite is skipped.
    package static let reason = "slow in a debug build: run 'make test-all', or set HOLDFAST_SLOW_SUITES=1"
}
