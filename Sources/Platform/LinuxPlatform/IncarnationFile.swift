package import PoolModel

/// For which host, pool and machine a record of an incarnation counts ([INC-2]).
///
/// A copied disk, a restored backup or a changed host name shows here.
package struct IncarnationBinding: Hashable, Sendable {
    /// The host's name in the pool.
    package var host: String
    /// The statefile's generation, as a UUID.
    package var pool: String
    /// What tells this machine from a clone of its disk; nil where the hardware does not say.
    package var hardware: String?

    /// The binding with these three.
    package init(host: String, pool: String, hardware: String?) {
        (self.host, self.pool, self.hardware) = (host, pool, hardware)
    }
}

/// The host's record of its own incarnation number, in its state directory ([INC-1]).
package struct IncarnationFile: Sendable {
    private let file: OwnFile
    private let binding: IncarnationBinding?

    /// The record in `directory`, in a file `incarnation`; what is written to it names `binding`.
    package init(directory: String, binding: IncarnationBinding? = nil) {
        file = OwnFile(directory: directory, name: "incarnation", kind: "holdfast-incarnation 1")
        self.binding = binding
    }

    /// The file's path, for messages.
    package var path: String { file.path }

    /// What was written last; nil when nothing ever was.
    ///
    /// An error means *not readable*: counts as held ([INC-1]).
    package func read() throws(OwnFileError) -> PersistedIncarnation? { try readBound()?.record }

    /// As `read`, with the binding; that is nil in a file of an older version.
    package func readBound() throws(OwnFileError)
        -> (record: PersistedIncarnation, binding: IncarnationBinding?)?
    {
        guard let pairs = try file.read() else { return nil }
        guard let boot = pairs["boot"].flatMap({ UInt128($0, radix: 16) }),
            let number = pairs["number"].flatMap({ UInt32($0) }),
            let mark = pairs["mark"].flatMap({ IncarnationFile.mark($0) })
        else { throw .damaged(path: file.path, why: "boot, number or mark is missing or has no meaning") }
        let record = PersistedIncarnation(boot: BootID(boot), number: IncarnationNumber(number), mark: mark)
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
        if let binding {
            pairs += [(key: "host", value: binding.host), (key: "pool", value: binding.pool)]
            if let hardware = binding.hardware { pairs.append((key: "hardware", value: hardware)) }
        }
        try file.write(pairs)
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
    /// Reads the kernel's boot id: a UUID in a file such as /proc/sys/kernel/random/boot_id; nil when it is
    /// none.
    package init?(readingFrom path: String) {
        guard let line = SmallFile.firstLine(of: path) else { return nil }
        let digits = line.filter { $0 != "-" }
        guard digits.utf8.count == 32, let bits = UInt128(digits, radix: 16) else { return nil }
        self.init(bits)
    }
}
