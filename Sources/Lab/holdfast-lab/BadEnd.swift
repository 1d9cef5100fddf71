import ArgumentParser

/// How a command ends that found something wrong.
///
/// A machine with two writers is never forgiven. Whatever only did not come in time may be the fault of a
/// busy machine: scripts/test.sh tries that once more, and only that.
enum BadEnd {
    /// Status 1: a machine ran twice, or the checker cannot tell; status 2: something was not as it had to be
    /// in time.
    static func code(isInDoubt: Bool) -> ExitCode { ExitCode(isInDoubt ? 1 : 2) }
}
