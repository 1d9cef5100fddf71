/// The space that definitions and entries may use in a record area.
package struct RecordBudget: Sendable {
    /// What one VM takes in the compressed record besides its definition, at most.
    private static let entryBytes = 512

    let bytes: Int
    private let storedSize: @Sendable ([UInt8]) -> Int

    /// `storedSize` says how much room some bytes take in the area; the core itself cannot compress.
    package init(bytes: Int, storedSize: @escaping @Sendable ([UInt8]) -> Int = { $0.count }) {
        (self.bytes, self.storedSize) = (bytes, storedSize)
    }

    /// Definitions are much alike, and compressed together.
    func usedBytes(_ vmCount: Int, _ definitions: Set<String>) -> Int {
        vmCount * Self.entryBytes + storedSize(Array(definitions.sorted().joined(separator: "\n").utf8))
    }
}
