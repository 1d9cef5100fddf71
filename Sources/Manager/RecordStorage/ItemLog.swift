import ManagerCore
import StatefileLayout

/// Items as a series of batches, in which the newest text of each key counts.
///
/// Changes gather in the tail, which stands in the head. A full tail becomes a segment. Small segments, and
/// those with many outdated items, are then merged into the new segment. So the old, large segments are the
/// snapshot, and it is renewed a part at a time.
struct ItemLog {
    struct Segment {
        let place: RecordHead.Segment
        let batch: ItemBatch
    }

    private(set) var segments: [Segment] = []
    private(set) var tail = ItemBatch()

    init() {}

    /// Reads the segments of `listed` that `known` does not have.
    init(
        _ listed: RecordHead.Log,
        known: ItemLog,
        _ coding: any RecordCoding,
        read: (RecordHead.Segment) throws(RecordError) -> [UInt8]
    ) throws(RecordError) {
        // Read all segments before decoding any, because their owner may soon reuse the pages.
        var fresh: [UInt128: [UInt8]] = [:]
        for place in listed.segments where known.batch(place.digest) == nil {
            fresh[place.digest] = try read(place)
        }
        for place in listed.segments {
            let batch =
                if let batch = known.batch(place.digest) { batch } else {
                    try ItemBatch(decoding: fresh[place.digest] ?? [], coding)
                }
            segments.append(Segment(place: place, batch: batch))
        }
        tail = listed.tail == known.tail.bytes ? known.tail : try ItemBatch(decoding: listed.tail, coding)
    }

    var listed: RecordHead.Log { RecordHead.Log(segments: segments.map(\.place), tail: tail.bytes) }

    private func batch(_ digest: UInt128) -> ItemBatch? {
        segments.first { $0.place.digest == digest }?.batch
    }

    private func text(of key: String) -> String {
        tail.items[key] ?? segments.last { $0.batch.items[key] != nil }?.batch.items[key]
            ?? ItemChanges.removed
    }

    /// The items that differ from those of `old`.
    func changes(since old: ItemLog) -> [String: String] {
        var batches = [tail, old.tail]
        // Segments that both have in the same order cannot make a difference.
        for step in segments.difference(from: old.segments, by: { $0.place.digest == $1.place.digest }) {
            switch step {
            case .insert(_, let segment, _), .remove(_, let segment, _): batches.append(segment.batch)
            }
        }
        var changes: [String: String] = [:]
        for key in Set(batches.flatMap(\.items.keys)) {
            let text = text(of: key)
            if text != old.text(of: key) { changes[key] = text }
        }
        return changes
    }

    mutating func add(_ changes: [String: String], _ coding: any RecordCoding) {
        if !changes.isEmpty { tail = ItemBatch(tail.items.merging(changes) { $1 }, coding) }
    }

    /// For each segment: about how many of its bytes hold items that still count.
    private var liveBytes: [Int] {
        var newer = Set(tail.items.keys)
        return segments.reversed().map { segment in
            var (live, all) = (0, 0)
            for (key, text) in segment.batch.items {
                let weight = 1 + text.utf8.count
                all += weight
                if newer.insert(key).inserted { live += weight }
            }
            return (segment.place.byteCount * live + all - 1) / max(all, 1)
        }.reversed()
    }

    /// About how many bytes the log needs without its outdated items.
    var usedBytes: Int { liveBytes.reduce(tail.bytes.count, +) }

    /// Empties the tail into new segments, and merges older ones into them.
    ///
    /// At most `spareBytes` of older segments are written again. A segment is cleaned if more than one part
    /// in `wasteShare` is outdated.
    mutating func flush(
        segmentBytes: Int,
        spareBytes: Int,
        wasteShare: Int,
        _ coding: any RecordCoding,
        place: (ItemBatch) -> RecordHead.Segment
    ) {
        let live = liveBytes
        var (merged, size) = (Set<Int>(), tail.bytes.count)
        for index in segments.indices.sorted(by: { live[$0] < live[$1] }) {
            let bytes = segments[index].place.byteCount
            let isSmall =
                live[index] <= max(2 * size, RecordHead.pageBytes) && size + live[index] <= segmentBytes
            let isWasteful = (bytes - live[index]) * wasteShare > bytes
            guard isSmall || isWasteful, size + live[index] <= tail.bytes.count + spareBytes else { continue }
            merged.insert(index)
            size += live[index]
        }
        var (items, kept) = (tail.items, [Segment]())
        for (index, segment) in segments.enumerated().reversed() {
            guard merged.contains(index) else {
                kept.insert(segment, at: 0)
                continue
            }
            for (key, text) in segment.batch.items
            where items[key] == nil && kept.allSatisfy({ $0.batch.items[key] == nil }) {
                items[key] = text
            }
        }
        // A removal is kept for as long as an older segment has the item.
        items = items.filter { key, text in
            text != ItemChanges.removed || kept.contains { $0.batch.items[key] != nil }
        }
        let batches = (items == tail.items ? tail : ItemBatch(items, coding)).split(
            limitBytes: segmentBytes,
            coding
        )
        segments = kept + batches.map { Segment(place: place($0), batch: $0) }
        tail = ItemBatch()
    }
}
