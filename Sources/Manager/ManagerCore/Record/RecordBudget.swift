package import ManagerAPI

/// The space that definitions and entries may use in a record area.
package struct RecordBudget: Sendable {
    /// The whole budget; changes of VMs may fill all of it, but new VMs only `newVMBytes`.
    let bytes: Int
    /// Definitions need at least this many times their size, so that there is room to replace them.
    package var definitionFactor = 1
    /// The definitions that the area holds, by hash, and the bytes that they take there.
    package var stored: (definitions: [String: String], bytes: Int) = ([:], 0)
    private let storedSize: @Sendable ([UInt8]) -> Int

    /// `storedSize` says how much room some bytes take in the area; the core itself cannot compress.
    package init(bytes: Int, storedSize: @escaping @Sendable ([UInt8]) -> Int = { $0.count }) {
        self.bytes = bytes
        self.storedSize = storedSize
    }

    var newVMBytes: Int { RecordCapacity.limitBytes(ofArea: bytes) }

    /// How many outages the history keeps; they take a twentieth of the area at most.
    var outageLimit: Int { min(bytes / 512, 2048) }
    var failureLimit: Int { outageLimit / 8 }

    /// What `record` takes with `vmCount` further VMs and these further definitions.
    func usedBytes(_ record: PoolRecord, adding vmCount: Int = 0, _ texts: [String] = []) -> Int {
        let unstored = record.definitions.lazy.filter { stored.definitions[$0.key] == nil }.map(\.value)
        let definitions = stored.bytes + size(of: Array(unstored) + texts)
        return max(
            (record.vms.count + vmCount) * RecordCapacity.stateBytes + definitions,
            definitions * definitionFactor
        )
    }

    /// The stored size of these definitions, which are compressed together because they are much alike.
    func size(of texts: [String]) -> Int {
        texts.isEmpty ? 0 : storedSize(Array(texts.sorted().joined(separator: "\n").utf8))
    }

    package func capacity(for record: PoolRecord) -> RecordCapacity {
        RecordCapacity(
            vmCount: record.vms.count,
            usedBytes: usedBytes(record),
            areaBytes: bytes,
            usualBytes: RecordCapacity.stateBytes + RecordCapacity.usualDefinitionBytes
        )
    }
}
