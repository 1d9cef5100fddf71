package struct TestFailoverOutcome: Codable, Hashable, Sendable {
    package enum Result: String, Codable, Sendable, CaseIterable {
        case proved, failed
        case notTried = "not-tried"
    }

    package var result: Result
    /// A sentence about the host, without its name.
    package var text: String
    /// The parts of the definition that the test VM did not have.
    package var untried: [String] = []

    /// libvirt's message, if the test VM did not start.
    package var error: String?

    package init(failure error: String) {
        self.init(.failed, HostObstacle.testFailoverFailed(error: error).description)
        self.error = error
    }

    package init(_ result: Result, _ text: String) {
        self.result = result
        self.text = text
    }
}

/// When one host has last proved each VM.
///
/// The value is one text with 14 characters for each VM, because every host reports it for all VMs of the
/// pool.
package struct TestFailoverTimes: RawRepresentable, Codable, Hashable, Sendable {
    package let rawValue: String

    private static let digits = (key: 8, minute: 6)

    package init(rawValue: String) { self.rawValue = rawValue }

    /// Takes seconds since 1970 by UUID, and keeps whole minutes.
    package init(_ times: [String: Int64]) {
        func padded(_ number: UInt64, _ count: Int) -> String {
            String((String(repeating: "0", count: count) + String(number, radix: 32)).suffix(count))
        }
        rawValue = times.map {
            padded(TestFailoverTimes.key(of: $0.key), TestFailoverTimes.digits.key)
                + padded(UInt64(clamping: $0.value / 60), TestFailoverTimes.digits.minute)
        }.sorted().joined()
    }

    /// Seconds since 1970, by `key(of:)`.
    package var byKey: [UInt64: Int64] {
        let (bytes, width) = (
            Array(rawValue.utf8), TestFailoverTimes.digits.key + TestFailoverTimes.digits.minute
        )
        func number(_ range: Range<Int>) -> UInt64? {
            UInt64(String(decoding: bytes[range], as: UTF8.self), radix: 32)
        }
        return stride(from: width, through: bytes.count, by: width).reduce(into: [:]) { times, end in
            let middle = end - TestFailoverTimes.digits.minute
            guard let key = number(end - width..<middle), let minute = number(middle..<end) else { return }
            times[key] = Int64(minute) * 60
        }
    }

    package static func key(of uuid: String) -> UInt64 { hash(uuid) & (1 << 40 - 1) }

    /// FNV-1a, which is the same in every process.
    package static func hash(_ text: String) -> UInt64 {
        text.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    }
}

/// The versions of a host's libvirt and QEMU; empty until libvirt has answered.
package struct HypervisorVersions: Codable, Hashable, Sendable, CustomStringConvertible {
    /// Major, minor and patch.
    package var libvirt: [Int] = []
    package var qemu: [Int] = []
    /// The machine type for each alias, such as `q35`.
    package var aliases: [String: String] = [:]

    package init() {}

    package var description: String {
        "libvirt \(libvirt.dotted) and QEMU \(qemu.dotted)"
    }

    /// Whether this QEMU offers 1,024 entries for every virtqueue, whatever the device's own size is.
    ///
    /// Seen with 10.0.13, in `test_a_rolling_upgrade_of_qemu`.
    package static func oversizesVirtqueues(qemu: [Int]) -> Bool {
        qemu.starts(with: [10, 0]) && !qemu.lexicographicallyPrecedes([10, 0, 13])
    }

    /// Whether the host's QEMU refuses a migrating guest with such virtqueues.
    ///
    /// Later series are left out until they are tried: a wrong prediction would cost a needless restart.
    package var refusesOversizedVirtqueues: Bool { qemu.starts(with: [11, 1]) }
}
