package import DaemonAPI
package import ManagerAPI

/// The request to one storage to end the writes of one failed life ([ACT-4]).
package struct ShutOut: Hashable, Sendable {
    package let life: FailedLife
    package let fence: DiskFence

    package init(life: FailedLife, fence: DiskFence) { (self.life, self.fence) = (life, fence) }
}

/// What came of a `ShutOut`.
package enum ShutOutAnswer: Hashable, Sendable {
    /// The storage confirmed it, this long after it was asked.
    case confirmed(milliseconds: Int)
    case failed(String)
}

/// The storage servers, as the master's manager reaches them.
///
/// No call blocks.
package protocol ShutOutPort: AnyObject {
    /// Begins to carry it out, and ends with one answer.
    ///
    /// Just before the step that cannot be undone, the port asks the daemon whether that life is still out.
    func begin(_ shutOut: ShutOut)
    /// The answers since the last call.
    func takeAnswers() -> [(shutOut: ShutOut, answer: ShutOutAnswer)]
}
