/// A typed reason as `--json` prints it.
///
/// Programs match on `code` and read `details`. The wording of `message` can change in any release.
package struct Reason: Codable, Hashable, Sendable {
    /// Lowercase words with hyphens, such as `no-host`.
    package var code: String
    /// The values that the message mentions, by name; a list has commas between its items.
    package var details: [String: String]
    /// One line without a full stop, which continues a sentence about the VM or the host.
    package var message: String
}

/// An enumeration of facts that has a row in a message table for each case.
///
/// Facts are stored and compared as values. Only the last layer turns them into text.
package protocol Explained: Hashable, Sendable, CustomStringConvertible {
    /// The case's row of the table: its `Reason.code` and its message.
    var entry: (code: String, message: String) { get }
    /// The `Reason.details`; by default, the case's labelled values.
    var details: [String: String] { get }
}

extension Explained {
    package var description: String { entry.message }

    package var reason: Reason {
        let (code, message) = entry
        return Reason(code: code, details: details, message: message)
    }

    package var details: [String: String] { labelledValues }

    /// The case's values by their labels; a nested reason gives its code, and adds its own values.
    var labelledValues: [String: String] {
        guard let values = Mirror(reflecting: self).children.first?.value else { return [:] }
        var details: [String: String] = [:]
        for case (let label?, let value) in Mirror(reflecting: values).children {
            let mirror = Mirror(reflecting: value)
            let isList = mirror.displayStyle == .collection || mirror.displayStyle == .optional
            let items = isList ? mirror.children.map(\.value) : [value]
            guard !items.isEmpty else { continue }
            details[label] = items.map { ($0 as? any Explained)?.entry.code ?? "\($0)" }.joined(
                separator: ","
            )
            if items.count == 1, let nested = items[0] as? any Explained {
                details.merge(nested.details) { own, _ in own }
            }
        }
        return details
    }
}

extension String {
    /// An error of libvirt, QEMU or the kernel as one line of at most `limit` characters.
    ///
    /// A longer text loses its middle, because the cause usually stands at its end.
    package func singleLine(limit: Int = 400) -> String {
        let line = split { $0.isWhitespace || $0.asciiValue.map { $0 < 0x20 } == true }.joined(separator: " ")
        return line.count <= limit ? line : "\(line.prefix(limit / 3)) ... \(line.suffix(limit * 2 / 3 - 5))"
    }
}
