/// The record that a lab guest writes to its disk: its name, host, boot id and a rising counter.
package struct GuestRecord: Equatable, Sendable {
    package var vm: String
    /// The host on which the guest says it runs.
    package var host: String
    /// The boot of that host.
    package var boot: String
    /// The unique id of this run of the VM.
    package var run: String
    /// The guest's process in the host's namespace.
    package var pid: Int32
    /// Rises by one with each record, over all runs of the VM.
    package var counter: UInt64
    /// The lab's clock just before it was written.
    package var issued: Int64

    package init(
        vm: String,
        host: String,
        boot: String,
        run: String,
        pid: Int32,
        counter: UInt64,
        issued: Int64
    ) {
        self.vm = vm
        self.host = host
        self.boot = boot
        self.run = run
        self.pid = pid
        self.counter = counter
        self.issued = issued
    }

    /// Bytes of a record on the disk.
    package static let sizeBytes = 512
    /// How many records the disk holds; the newest overwrites the oldest.
    package static let slotCount: UInt64 = 1024
    /// Bytes of a guest's disk.
    package static var diskBytes: Int64 { Int64(slotCount) * Int64(sizeBytes) }
    /// The record's position on the disk.
    package var offset: Int64 { Int64(counter % GuestRecord.slotCount) * Int64(GuestRecord.sizeBytes) }

    package var text: String {
        "holdfast-guest/1 machine=\(vm) host=\(host) boot=\(boot) run=\(run) pid=\(pid) "
            + "counter=\(counter) issued=\(issued)"
    }

    /// The on-disk form: the text, a line feed and zeros.
    package var bytes: [UInt8] {
        let text = Array((self.text + "\n").utf8.prefix(GuestRecord.sizeBytes))
        return text + [UInt8](repeating: 0, count: GuestRecord.sizeBytes - text.count)
    }

    /// Parses a record; returns nil if the text is not one.
    package init?(text: Substring) {
        var fields: [Substring: Substring] = [:]
        let words = text.split(separator: " ")
        guard words.first == "holdfast-guest/1" else { return nil }
        for word in words.dropFirst() {
            guard let equals = word.firstIndex(of: "=") else { return nil }
            fields[word[..<equals]] = word[word.index(after: equals)...]
        }
        guard let vm = fields["machine"], let host = fields["host"], let boot = fields["boot"],
            let run = fields["run"], let pid = fields["pid"].flatMap({ Int32($0) }),
            let counter = fields["counter"].flatMap({ UInt64($0) }),
            let issued = fields["issued"].flatMap({ Int64($0) })
        else { return nil }
        self.init(
            vm: String(vm),
            host: String(host),
            boot: String(boot),
            run: String(run),
            pid: pid,
            counter: counter,
            issued: issued
        )
    }

    /// The records on a disk, skipping empty and torn slots.
    package static func all(on disk: [UInt8]) -> [GuestRecord] {
        stride(from: 0, to: disk.count, by: sizeBytes).compactMap { start in
            let slot = disk[start..<min(start + sizeBytes, disk.count)]
            return GuestRecord(
                text: String(decoding: slot.prefix { $0 != 0 && $0 != 10 }, as: UTF8.self)[...]
            )
        }
    }
}
