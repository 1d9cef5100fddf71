/// The kinds of forged datagrams.
package enum Forgery: UInt8, CaseIterable, BitwiseCopyable, Sendable {
    /// Well formed, of the pool's generation, made with another key.
    case wrongKey
    /// A valid heartbeat from another pool generation.
    case otherGeneration
    /// An authentic heartbeat of one host, from the address of another.
    case otherAddress
    /// An authentic heartbeat that says the receiver sent it.
    case ownSender
    /// A heartbeat whose sender is not in the host table.
    case unknownSender
    /// A datagram in a newer format, which current hosts must not read.
    case newerFormat
    /// The first half of an authentic heartbeat.
    case cutShort
    /// An authentic heartbeat with trailing bytes.
    case tooLong
    /// Random bytes.
    case garbage
}

/// How late a watchdog resets its host, within what its driver promises.
package enum WatchdogLateness: UInt8, CaseIterable, BitwiseCopyable, Sendable {
    /// After a random delay within the promise, drawn at every feed.
    case byChance
    /// Exactly at the timeout.
    case none
    /// The watchdog fires after the longest delay that the driver allows.
    case full
}
