/// The last step of a self-fence.
public enum FenceEnd: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// The host resets and boots again.
    case reset = 0
    /// The host powers off once every guest is proved stopped; without that proof it resets.
    case powerOff = 1
}
