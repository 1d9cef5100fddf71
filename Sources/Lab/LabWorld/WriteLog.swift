/// One write of a guest as the disk service saw it.
package struct LoggedWrite: Equatable, Sendable {
    /// When the request reached the service.
    package var arrived: Int64
    /// When the data reached the disk.
    package var landed: Int64
    /// The host whose path carried the write, as recorded by the service and not by the guest.
    package var path: String
    package var file: String
    package var offset: Int64
    package var record: GuestRecord

    package init(
        arrived: Int64,
        landed: Int64,
        path: String,
        file: String,
        offset: Int64,
        record: GuestRecord
    ) {
        self.arrived = arrived
        self.landed = landed
        self.path = path
        self.file = file
        self.offset = offset
        self.record = record
    }

    /// Parses a log line; returns nil if it is not a write.
    package init?(line: Substring) {
        let words = line.split(separator: " ", maxSplits: 5)
        guard words.count == 6, let arrived = Int64(words[0]), let landed = Int64(words[1]),
            let offset = Int64(words[4]), let record = GuestRecord(text: words[5])
        else { return nil }
        self.init(
            arrived: arrived,
            landed: landed,
            path: String(words[2]),
            file: String(words[3]),
            offset: offset,
            record: record
        )
    }
}
