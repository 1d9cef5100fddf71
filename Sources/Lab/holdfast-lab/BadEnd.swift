import ArgumentParser

/// The exit status of a command whose checks failed.
///
/// A VM with two writers is always a failure. A busy machine can cause a timeout, so scripts/test.sh retries
/// timeouts, and only timeouts, once.
enum BadEnd {
    /// Returns 1 if a VM ran twice or the checker has no verdict, and 2 for a timeout or another failure.
    static func code(isInDoubt: Bool) -> ExitCode { ExitCode(isInDoubt ? 1 : 2) }
}
