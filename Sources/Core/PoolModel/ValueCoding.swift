// The small values of the model as words.

extension TimeSpan: StateCodable {
    /// Carries the nanoseconds.
    public mutating func code(in coder: inout StateCoder) { coder.code(&nanoseconds) }
}

extension MonotonicInstant: StateCodable {
    /// Carries the nanoseconds since boot.
    public mutating func code(in coder: inout StateCoder) { coder.code(instant: &self) }
}

extension HostIndex: StateCodable {
    /// Carries the row.
    public mutating func code(in coder: inout StateCoder) {
        var row = rawValue
        coder.code(&row)
        if let host = HostIndex(decoding: row) { self = host } else { coder.refuse() }
    }
}

extension HostSet: StateCodable {
    /// Carries the bits.
    public mutating func code(in coder: inout StateCoder) { coder.code(&bits) }
}

extension Epoch: StateCodable {
    /// Carries the position.
    public mutating func code(in coder: inout StateCoder) {
        var position = rawValue
        coder.code(&position)
        self = Epoch(position)
    }
}

extension BallotNumber: StateCodable {
    /// Carries the raw number.
    public mutating func code(in coder: inout StateCoder) {
        var number = rawValue
        coder.code(&number)
        self = BallotNumber(number)
    }
}

extension IncarnationNumber: StateCodable {
    /// Carries the count.
    public mutating func code(in coder: inout StateCoder) {
        var count = rawValue
        coder.code(&count)
        self = IncarnationNumber(count)
    }
}

extension BootID: StateCodable {
    /// Carries the 128 bits.
    public mutating func code(in coder: inout StateCoder) {
        var bits = rawValue
        coder.code(&bits)
        self = BootID(bits)
    }
}

extension RunNonce: StateCodable {
    /// Carries the 64 bits.
    public mutating func code(in coder: inout StateCoder) {
        var bits = rawValue
        coder.code(&bits)
        self = RunNonce(bits)
    }
}

extension Incarnation: StateCodable {
    /// Carries number, boot and nonce.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&number)
        coder.code(&boot)
        coder.code(&nonce)
    }
}

extension PersistedIncarnation: StateCodable {
    /// Carries boot, number and mark.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&boot)
        coder.code(&number)
        coder.code(&mark)
    }
}

extension GrantAge: StateCodable {
    /// Carries the milliseconds.
    public mutating func code(in coder: inout StateCoder) { coder.code(&milliseconds) }
}

extension Timing: StateCodable {
    /// Carries every time.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&heartbeatInterval)
        coder.code(&roundInterval)
        coder.code(&networkTimeout)
        coder.code(&storageTimeout)
        coder.code(&grace)
        coder.code(&watchdog)
        coder.code(&resetDelay)
    }
}
