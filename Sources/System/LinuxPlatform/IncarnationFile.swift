package import PoolModel

/// The host, pool and machine for which an incarnation record is valid ([INC-2]).
///
/// The binding reveals a copied disk, a restored backup or a changed host name.
package struct IncarnationBinding: Hashable, Sendable {
    /// The host's name in the pool.
    package var host: String
    /// The statefile's generation, as a UUID.
    package var pool: String
    /// Distinguishes this machine from a clone of its disk; nil if the hardware has no identifier.
    package var hardware: String?

    package init(host: String, pool: String, hardware: String?) {
        (self.host, self.pool, self.hardware) = (host, pool, hardware)
    }
}

/// The host's record of its own incarnation number, in its state directory ([INC-1]).
package struct IncarnationFile: Sendable {
    private let file: OwnFile
    private let binding: IncarnationBinding?

    /// Uses the file `incarnation` in `directory`, and writes `binding` with each record.
    package init(directory: String, binding: IncarnationBinding? = nil) {
        file = OwnFile(
            directory: directory,
            name: "incarnation",
            kind: "holdfast-incarnation 1",
            keepsSpare: true
        )
        self.binding = binding
    }

    /// The file's path, for messages.
    package var path: String { file.path }

    /// Reads the last record; nil if none was ever written.
    ///
    /// An unreadable record throws, and counts as held ([INC-1]).
    package func read() throws(OwnFileError) -> PersistedIncarnation? { try readBound()?.record }

    /// Like `read`, but also returns the binding; nil if the file has none.
    package func readBound() throws(OwnFileError)
        -> (record: PersistedIncarnation, binding: IncarnationBinding?)?
    {
        guard let pairs = try file.read() else { return nil }
        guard let boot = pairs["boot"].flatMap({ UInt128($0, radix: 16) }),
            let number = pairs["number"].flatMap({ UInt32($0) }),
            let mark = pairs["mark"].flatMap({ IncarnationFile.mark($0) })
        else { throw .damaged(path: file.path, why: "boot, number or mark is missing or invalid") }
        var record = PersistedIncarnation(boot: BootID(boot), number: IncarnationNumber(number), mark: mark)
        for peer in HostSet(first: HostIndex.limit) {
            guard let text = pairs["unguarded-\(peer.row)"] else { continue }
            guard let number = UInt32(text) else {
                throw .damaged(path: file.path, why: "unguarded-\(peer.row) is not a number")
            }
            record.unguarded[peer] = IncarnationNumber(number)
        }
        guard let host = pairs["host"], let pool = pairs["pool"] else { return (record, nil) }
        return (record, IncarnationBinding(host: host, pool: pool, hardware: pairs["hardware"]))
    }

    /// Writes and syncs; on return the record is on the medium.
    package func write(_ record: PersistedIncarnation) throws(OwnFileError) {
        var pairs = [
            (key: "boot", value: String(record.boot.rawValue, radix: 16)),
            (key: "number", value: "\(record.number.rawValue)"),
            (key: "mark", value: IncarnationFile.word(record.mark)),
        ]
        for peer in record.unguarded.hosts(where: { $0 != .none }) {
            pairs.append((key: "unguarded-\(peer.row)", value: "\(record.unguarded[peer])"))
        }
        if let binding {
            pairs += [(key: "host", value: binding.host), (key: "pool", value: binding.pool)]
            if let hardware = binding.hardware { pairs.append((key: "hardware", value: hardware)) }
        }
        try file.write(pairs)
    }

    /// Writes this boot's record again, with the present proof of the machine and a spare file.
    package func renew(in boot: BootID) {
        guard let (record, former) = try? readBound(), record.boot == boot, let binding, let former,
            (former.host, former.pool) == (binding.host, binding.pool),
            binding.hardware != nil || former.hardware == nil
        else { return }
        try? write(record)
    }

    private static func word(_ mark: IncarnationMark) -> String {
        switch mark {
        case .taken: "taken"
        case .held: "held"
        case .spent: "spent"
        }
    }

    private static func mark(_ word: String) -> IncarnationMark? {
        for mark in [IncarnationMark.taken, .held, .spent] where self.word(mark) == word { return mark }
        return nil
    }
}

extension BootID {
    /// Reads the boot id from a file such as /proc/sys/kernel/random/boot_id; nil if it holds no UUID.
    package init?(readingFrom path: String) {
        guard let line = SmallFile.firstLine(of: path) else { return nil }
        let digits = line.filter { $0 != "-" }
        guard digits.utf8.count == 32, let bits = UInt128(digits, radix: 16) else { return nil }
        self.init(bits)
    }
}
