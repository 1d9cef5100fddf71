import LinuxPlatform
import PoolModel
import Synchronization

/// Calls into Ceph that run side by side, because each of them can hang with its own OSD.
final class ParallelCalls<Output: Sendable>: Sendable {
    private let outputs = Mutex<[Int: Output]>([:])

    /// The outputs in the order of `inputs`; nil for a call that has not returned within `limit`.
    ///
    /// The threads are left behind, and end with the process.
    static func map<Input: Sendable>(
        _ inputs: [Input],
        within limit: TimeSpan,
        _ call: @escaping @Sendable (Input) -> Output
    ) -> [Output?] {
        let (calls, clock) = (ParallelCalls(), BootClock())
        let deadline = clock.now() + limit
        for (index, input) in inputs.enumerated() {
            _ = try? PlatformThread.start(name: "hf-call") {
                let output = call(input)
                calls.outputs.withLock { $0[index] = output }
            }
        }
        while calls.outputs.withLock({ $0.count }) < inputs.count, clock.now() < deadline {
            clock.sleep(until: clock.now() + .milliseconds(10))
        }
        let outputs = calls.outputs.withLock { $0 }
        return inputs.indices.map { outputs[$0] }
    }
}
