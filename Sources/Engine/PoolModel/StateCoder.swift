/// A value that can be encoded as 64-bit words and decoded again.
public protocol StateCodable {
    /// Codes every field, in a fixed order.
    mutating func code(in words: inout StateCoder)
}

/// Encodes, decodes or hashes the fields of a state as a list of 64-bit words.
///
/// A type lists its fields once, in `code(in:)`, so encoding (taking out) and decoding (putting back) use the
/// same order. Only the first `rowCount` rows are coded. Within one pool, all values of a type have the same
/// number of words. Encoding does not allocate once the list has enough capacity.
///
/// Decoding never traps. An invalid word leaves the field unchanged and sets `isMalformed`.
///
/// Hashing needs no memory: call `beginHashing`, code the fields, then read `hash`. A hash relative to a
/// `StateOrigin` is the same for two states that differ only in when they occurred.
public struct StateCoder: Sendable {
    private enum Direction: BitwiseCopyable {
        case takingOut
        case puttingBack
        case hashing
    }

    /// How many rows of the host table are coded.
    public let rowCount: Int
    /// The encoded words.
    public private(set) var list: [UInt64] = []
    /// Whether decoding found an invalid or missing word.
    public private(set) var isMalformed = false
    /// A 64-bit hash of the words that were hashed; no protection against forgery.
    public private(set) var hash: UInt64 = 0
    private var position = 0
    private var direction = Direction.takingOut
    /// Whether instants and sequences are hashed relative to `origin`.
    public private(set) var isRelative = false
    private var origin = StateOrigin(now: .distantPast, horizon: .zero, rowCount: 0)

    /// Creates a coder for a pool of `rowCount` hosts and reserves room for `capacity` words.
    public init(rowCount: Int, capacity: Int = 0) {
        precondition(rowCount <= HostIndex.limit, "a pool has at most 64 hosts")
        self.rowCount = rowCount
        list.reserveCapacity(capacity)
    }

    /// Starts encoding; empties the list and keeps its capacity.
    public mutating func beginTakingOut() {
        list.removeAll(keepingCapacity: true)
        direction = .takingOut
        isRelative = false
    }

    /// Starts a new hash of the fields coded from now on; the words are not stored.
    public mutating func beginHashing() {
        hash = StateCoder.firstFactor
        direction = .hashing
        isRelative = false
    }

    /// Starts a new hash of a whole pool's state relative to `origin`; `endHashing` ends it.
    public mutating func beginHashing(from origin: StateOrigin) {
        beginHashing()
        self.origin = origin
        isRelative = true
    }

    /// Declares that the fields coded from now on belong to `host`.
    public mutating func turn(to host: HostIndex) { origin.own = host }

    /// Ends a relative hash by adding the order of all sequences.
    public mutating func endHashing() {
        for word in origin.order() { mix(word) }
    }

    /// Starts decoding the words in `next`.
    public mutating func beginPuttingBack(_ next: [UInt64]) {
        list.removeAll(keepingCapacity: true)
        list.append(contentsOf: next)
        (position, direction, isMalformed) = (0, .puttingBack, false)
        isRelative = false
    }

    /// Whether `instant` is so old that the hash treats it like any older instant.
    public func isBeyondHorizon(_ instant: MonotonicInstant) -> Bool {
        isRelative && origin.isBeyondHorizon(instant)
    }

    /// Whether decoding consumed every word and all were valid.
    public var isPutBackWhole: Bool { !isMalformed && position == list.count }

    /// Encodes or hashes a word.
    public mutating func encode(_ word: UInt64) {
        var copy = word
        code(&copy)
    }

    /// Encodes or hashes an immutable value.
    public mutating func encode<Value: StateCodable>(_ value: Value) {
        var copy = value
        copy.code(in: &self)
    }

    /// Marks the decoded input as invalid.
    public mutating func refuse() { isMalformed = true }

    // MARK: fields

    /// Codes one word.
    public mutating func code(_ word: inout UInt64) {
        switch direction {
        case .takingOut: list.append(word)
        case .hashing: mix(word)
        case .puttingBack:
            guard position < list.count else {
                isMalformed = true
                return
            }
            word = list[position]
            position += 1
        }
    }

    private static var firstFactor: UInt64 { 0x9E37_79B1_85EB_CA87 }
    private static var secondFactor: UInt64 { 0xC2B2_AE3D_27D4_EB4F }

    /// Mixes `word` into the hash; the step is a bijection of the state and of the word.
    private mutating func mix(_ word: UInt64) {
        hash ^= word &* StateCoder.secondFactor
        hash = (hash << 31 | hash >> 33) &* StateCoder.firstFactor &+ StateCoder.secondFactor
        hash ^= hash >> 29
    }

    /// Codes a signed word.
    public mutating func code(_ word: inout Int64) {
        var bits = UInt64(bitPattern: word)
        code(&bits)
        word = Int64(bitPattern: bits)
    }

    /// Codes a point in time.
    public mutating func code(instant: inout MonotonicInstant) {
        guard isRelative else { return code(&instant.nanoseconds) }
        mix(UInt64(bitPattern: origin.age(of: instant)))
    }

    /// Codes a sequence number of `host`, by default of the host whose state is being hashed.
    public mutating func code(
        _ number: inout UInt64,
        _ series: StateOrigin.Series,
        of host: HostIndex? = nil
    ) {
        guard isRelative else { return code(&number) }
        // 0 means that there is no sequence.
        mix(number == 0 ? 0 : 1)
        if number != 0 { origin.meet(number, series, of: host) }
    }

    /// Codes a count.
    public mutating func code(_ count: inout Int) {
        var word = Int64(count)
        code(&word)
        count = Int(word)
    }

    /// Codes 32 bits.
    public mutating func code(_ number: inout UInt32) {
        if let narrowed = codeNarrow(UInt64(number), upTo: UInt64(UInt32.max)) { number = UInt32(narrowed) }
    }

    /// Codes 16 bits.
    public mutating func code(_ number: inout UInt16) {
        if let narrowed = codeNarrow(UInt64(number), upTo: UInt64(UInt16.max)) { number = UInt16(narrowed) }
    }

    /// Codes 8 bits.
    public mutating func code(_ number: inout UInt8) {
        if let narrowed = codeNarrow(UInt64(number), upTo: UInt64(UInt8.max)) { number = UInt8(narrowed) }
    }

    /// Codes 128 bits as two words, low first.
    public mutating func code(_ wide: inout UInt128) {
        var low = UInt64(truncatingIfNeeded: wide)
        var high = UInt64(truncatingIfNeeded: wide >> 64)
        code(&low)
        code(&high)
        wide = UInt128(high) << 64 | UInt128(low)
    }

    /// Codes a Boolean.
    public mutating func code(_ truth: inout Bool) {
        if let word = codeNarrow(truth ? 1 : 0, upTo: 1) { truth = word == 1 }
    }

    /// Codes one of the cases of an enumeration.
    public mutating func code<Case: RawRepresentable<UInt8>>(_ value: inout Case) {
        guard let raw = codeNarrow(UInt64(value.rawValue), upTo: UInt64(UInt8.max)) else { return }
        if let known = Case(rawValue: UInt8(raw)) { value = known } else { isMalformed = true }
    }

    /// Codes an optional enumeration case: 0 for nil, otherwise the raw value + 1.
    public mutating func code<Case: RawRepresentable<UInt8>>(_ value: inout Case?) {
        let word = value.map { UInt64($0.rawValue) + 1 } ?? 0
        guard let raw = codeNarrow(word, upTo: UInt64(UInt8.max) + 1) else { return }
        guard raw > 0 else {
            value = nil
            return
        }
        if let known = Case(rawValue: UInt8(raw - 1)) { value = known } else { isMalformed = true }
    }

    /// Codes a `StateCodable` value.
    public mutating func code<Value: StateCodable>(_ value: inout Value) { value.code(in: &self) }

    /// Codes an optional: a presence flag, then the fields of the value or of `blank`.
    public mutating func code<Value: StateCodable>(_ value: inout Value?, blank: Value) {
        var isThere = value != nil
        code(&isThere)
        var content = value ?? blank
        content.code(in: &self)
        value = isThere ? content : nil
    }

    /// Codes the rows of the pool's hosts.
    public mutating func code<Element: StateCodable>(_ rows: inout PerHost<Element>) {
        for row in 0..<rowCount { rows[HostIndex(row)].code(in: &self) }
    }

    private mutating func codeNarrow(_ value: UInt64, upTo limit: UInt64) -> UInt64? {
        var word = value
        code(&word)
        guard word <= limit else {
            isMalformed = true
            return nil
        }
        return word
    }
}
