// `StateCodable` conformances for the model's small value types.

extension TimeSpan: StateCodable {
    /// Codes the nanoseconds.
    public mutating func code(in coder: inout StateCoder) { coder.code(&nanoseconds) }
}

extension MonotonicInstant: StateCodable {
    /// Codes the nanoseconds since boot.
    public mutating func code(in coder: inout StateCoder) { coder.code(instant: &self) }
}

extension HostIndex: StateCodable {
    /// Codes the row.
    public mutating func code(in coder: inout StateCoder) {
        var row = rawValue
        coder.code(&row)
        if let host = HostIndex(decoding: row) { self = host } else { coder.refuse() }
    }
}

extension HostSet: StateCodable {
    /// Codes the bits.
    public mutating func code(in coder: inout StateCoder) { coder.code(&bits) }
}

extension Epoch: StateCodable {
    /// Codes the position.
    public mutating func code(in coder: inout StateCoder) {
        var position = rawValue
        coder.code(&position)
        self = Epoch(position)
    }
}

extension BallotNumber: StateCodable {
    /// Codes the raw number.
    public mutating func code(in coder: inout StateCoder) {
        var number = rawValue
        coder.code(&number)
        self = BallotNumber(number)
    }
}

extension IncarnationNumber: StateCodable {
    /// Codes the count.
    public mutating func code(in coder: inout StateCoder) {
        var count = rawValue
        coder.code(&count)
        self = IncarnationNumber(count)
    }
}

extension BootID: StateCodable {
    /// Codes the 128 bits.
    public mutating func code(in coder: inout StateCoder) {
        var bits = rawValue
        coder.code(&bits)
        self = BootID(bits)
    }
}

extension RunNonce: StateCodable {
    /// Codes the 64 bits.
    public mutating func code(in coder: inout StateCoder) {
        var bits = rawValue
        coder.code(&bits)
        self = RunNonce(bits)
    }
}

extension Incarnation: StateCodable {
    /// Codes number, boot and nonce.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&number)
        coder.code(&boot)
        coder.code(&nonce)
    }
}

extension PersistedIncarnation: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&boot)
        coder.code(&number)
        coder.code(&mark)
        coder.code(&unguarded)
    }
}

extension GrantAge: StateCodable {
    /// Codes the milliseconds.
    public mutating func code(in coder: inout StateCoder) { coder.code(&milliseconds) }
}

extension Timing: StateCodable {
    /// Codes every time.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&heartbeatInterval)
        coder.code(&roundInterval)
        coder.code(&networkTimeout)
        coder.code(&storageTimeout)
        coder.code(&grace)
        coder.code(&watchdog)
        coder.code(&resetDelay)
        var drain = drainTime ?? .forever
        coder.code(&drain)
        drainTime = drain == .forever ? nil : drain
    }
}
