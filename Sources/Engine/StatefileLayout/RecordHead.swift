import ByteFormat
public import PoolModel

/// The payload of a record area in format 2: it lists the segments that hold the content ([REC-1]).
///
/// A head fills at most the first page of a copy. The other pages of the four copies are numbered through,
/// and hold the segments. `v` is a number of seven bits per byte:
///
///     size  field
///     1     0x06
///     v     the sequence of the pool record's version; its epoch is in the heading
///     then for each of the three logs:
///       v     how many segments it has, and for each:
///         16    digest
///         v     size in bytes
///         v     how many runs of pages it has, and for each: v first page, v page count
///       v     size of the tail, and its bytes
public struct RecordHead: Equatable, Sendable {
    /// Bytes that are written once, and known by their content.
    public struct Segment: Equatable, Sendable {
        /// The first half of the segment's SHA-256, through which the head's message code covers the segment.
        public var digest: UInt128
        /// The number of bytes in the segment.
        public var byteCount: Int
        /// Where the segment's bytes are, in order.
        public var pages: [Int]

        /// Creates the segment from its fields.
        public init(digest: UInt128, byteCount: Int, pages: [Int]) {
            (self.digest, self.byteCount, self.pages) = (digest, byteCount, pages)
        }
    }

    /// Changes, oldest first.
    public struct Log: Equatable, Sendable {
        /// The segments that have pages of their own.
        public var segments: [Segment]
        /// The newest changes, which are stored in the head itself.
        public var tail: [UInt8]

        /// Creates the log from its fields.
        public init(segments: [Segment], tail: [UInt8]) { (self.segments, self.tail) = (segments, tail) }
    }

    /// The sequence of the pool record's version.
    public var recordSequence: UInt64
    /// The logs of the host's report, of the VMs' state, and of their definitions.
    public var logs: [Log]

    /// The unit in which an area is filled.
    public static let pageBytes = 4096
    /// The most bytes that a head may have.
    public static let limitBytes = pageBytes - PoolRecordFormat.overhead
    private static let mark: UInt8 = 0x06

    /// How many pages hold this many bytes.
    public static func pageCount(for byteCount: Int) -> Int { (byteCount + pageBytes - 1) / pageBytes }

    /// Creates the head from its fields.
    public init(recordSequence: UInt64, logs: [Log]) {
        (self.recordSequence, self.logs) = (recordSequence, logs)
    }

    /// Decodes a head; nil if the payload is of another kind or names pages beyond `pageCount`.
    public init?(_ payload: [UInt8], pageCount: Int) {
        guard payload.first == RecordHead.mark else { return nil }
        var reader = ByteReader(1..<payload.count)
        var isValid = true
        func number(upTo limit: Int) -> Int {
            let value = reader.readVariable(from: payload.span)
            if value > limit { isValid = false }
            return isValid ? Int(value) : 0
        }
        var unused = pageCount
        func segment() -> Segment {
            let digest = reader.readUInt128(from: payload.span)
            var segment = Segment(
                digest: digest,
                byteCount: number(upTo: pageCount * Self.pageBytes),
                pages: []
            )
            for _ in 0..<number(upTo: pageCount) {
                let first = number(upTo: pageCount)
                let count = number(upTo: min(pageCount - first, unused))
                segment.pages += first..<first + count
                unused -= count
            }
            if segment.pages.count != Self.pageCount(for: segment.byteCount) { isValid = false }
            return segment
        }
        recordSequence = reader.readVariable(from: payload.span)
        logs = (0..<3).map { _ in
            let segments = (0..<number(upTo: pageCount)).map { _ in segment() }
            let count = number(upTo: payload.count)
            defer { reader.skip(count) }
            return Log(segments: segments, tail: Array(payload.dropFirst(reader.offset).prefix(count)))
        }
        guard isValid, !reader.isOverrun else { return nil }
    }

    /// The payload; it may be longer than `limitBytes`.
    public var bytes: [UInt8] {
        let room = logs.reduce(16 + 40 * pages.count) { $0 + 16 + $1.tail.count + 24 * $1.segments.count }
        var result = [UInt8](repeating: 0, count: room)
        var bytes = result.mutableSpan
        var writer = ByteWriter()
        writer.write(RecordHead.mark, to: &bytes)
        writer.writeVariable(recordSequence, to: &bytes)
        for log in logs {
            writer.writeVariable(UInt64(log.segments.count), to: &bytes)
            for segment in log.segments {
                writer.write(segment.digest, to: &bytes)
                let runs = RecordHead.runs(segment.pages, step: 1)
                for number in [segment.byteCount, runs.count] + runs.flatMap({ [$0.lowerBound, $0.count] }) {
                    writer.writeVariable(UInt64(number), to: &bytes)
                }
            }
            let tail = log.tail
            writer.writeVariable(UInt64(tail.count), to: &bytes)
            writer.write(contentsOf: tail.span, to: &bytes)
        }
        return Array(result.prefix(writer.offset))
    }

    /// The pages of all segments, in order.
    public var pages: [Int] { logs.flatMap(\.segments).flatMap(\.pages) }

    /// Joins ranges of length `step` that follow each other.
    public static func runs(_ starts: [Int], step: Int) -> [Range<Int>] {
        starts.reduce(into: []) { runs, start in
            let first = runs.last?.upperBound == start ? runs.removeLast().lowerBound : start
            runs.append(first..<start + step)
        }
    }
}

extension StatefileGeometry {
    private var pagesPerCopy: Int { max(poolCopyBytes / RecordHead.pageBytes - 1, 0) }

    /// How many pages each host has for segments.
    public var poolPageCount: Int { pagesPerCopy * StatefileGeometry.poolCopies }

    /// Where a page begins, from the start of a host's record area.
    public func offset(ofPage page: Int) -> Int {
        precondition((0..<poolPageCount).contains(page), "a page lies inside its area")
        return page / pagesPerCopy * poolCopyBytes + (page % pagesPerCopy + 1) * RecordHead.pageBytes
    }

    /// The bytes of these pages from the start of a record area, in as few ranges as their order allows.
    public func places(ofPages pages: [Int]) -> [Range<Int>] {
        RecordHead.runs(pages.map(offset(ofPage:)), step: RecordHead.pageBytes)
    }

    /// Where the record area of `host` begins.
    public func recordAreaStart(of host: HostIndex) -> Int {
        poolRecord(of: host, copy: 0)?.lowerBound ?? poolArea.lowerBound
    }
}
