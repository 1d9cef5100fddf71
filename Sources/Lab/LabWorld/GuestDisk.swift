import LabPlatform

/// A guest's disk: a file of the lab's disk service, or a block device on an emulated host.
///
/// I/O to a block device bypasses the page cache, and each write is durable before the next begins. A guest
/// on another host therefore reads the latest data.
final class GuestDisk {
    private let file: LabDescriptor
    private let path: String
    private let blocks: AlignedBlocks?

    init(path: String) throws(LabError) {
        self.path = path
        let isDevice = FileTree.isBlockDevice(path)
        file = try LabDescriptor(path: path, flags: isDevice ? OpenFlags.direct : OpenFlags.readAndWrite)
        blocks = isDevice ? try AlignedBlocks(count: GuestRecord.sizeBytes) : nil
    }

    /// Returns zero or the error number.
    func write(_ record: GuestRecord) -> Int32 {
        guard let blocks else { return file.write(record.bytes, at: record.offset) }
        return blocks.write(record.bytes, to: file, at: record.offset)
    }

    func read() throws(LabError) -> [UInt8] {
        let size = Int(GuestRecord.diskBytes)
        guard blocks != nil else {
            switch file.read(at: 0, count: size) {
            case .success(let bytes): return bytes
            case .failure(let error): throw error
            }
        }
        let all = try AlignedBlocks(count: size)
        let outcome = all.read(from: file, at: 0)
        guard outcome == 0 else { throw LabError("read \(path)", errorNumber: outcome) }
        return all.bytes
    }
}
