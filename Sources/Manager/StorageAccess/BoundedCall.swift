import LinuxPlatform
package import PoolModel
import Synchronization

/// Calls something that a dead file server can hang for ever, and waits for it only for a limited time.
package enum BoundedCall {
    private final class Box<Value: Sendable>: Sendable {
        let value = Mutex<Value?>(nil)
    }

    /// The result of `body`; nil if it takes longer than `limit`.
    ///
    /// The thread that runs `body` is then left behind.
    package static func within<Value: Sendable>(_ limit: TimeSpan, _ body: @escaping @Sendable () -> Value)
        -> Value?
    {
        let (box, clock) = (Box<Value>(), BootClock())
        guard let waker = try? Waker() else { return nil }
        let thread = try? PlatformThread.start(name: "hf-files") {
            let value = body()
            box.value.withLock { $0 = value }
            waker.wake()
        }
        let deadline = clock.now() + limit
        while thread != nil, clock.now() < deadline {
            _ = waker.wait(until: deadline)
            guard let value = box.value.withLock({ $0 }) else { continue }
            thread?.join()
            return value
        }
        return nil
    }
}
