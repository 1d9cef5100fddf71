import CLinux

/// Keeps a long-running process from holding on to the memory of its busiest moment.
package enum Heap {
    /// Makes all threads use one heap, and must be called before any thread starts.
    ///
    /// Threads then share one lock, so a shared heap is not for real-time work.
    package static func shareBetweenThreads() { ls_share_heap() }
    /// Gives free heap back to the kernel.
    package static func trim() { ls_trim_heap() }
}
