import LabPlatform
import LinuxPlatform
import PoolModel
import Synchronization

/// A disk of one file, served over FUSE, whose path is pulled in the middle of a write.
///
/// Worse than a disk, whose sectors are whole: any parts of 64 bytes of the write that is cut may be on the
/// medium, for a record of a small pool is shorter than a sector.
final class PulledDisk: Sendable {
    /// What becomes of the write that is in flight when the path is pulled.
    enum Fate: Sendable {
        /// Some of its parts are on the medium, those whose bit is set; the caller gets an error.
        case torn(parts: UInt8)
        /// It is on the medium, and the caller gets an error all the same.
        case landed
        /// It is on the medium, and the caller hears of it only after so long.
        case late(milliseconds: Int)
        /// The caller gets an error at once, and the path is there for the next one; the write lands
        /// after this many others. So does dm-multipath, which sent it over a path that stalled.
        case repeated(afterWrites: Int)
    }

    private struct State {
        var content: [UInt8]
        var pull: (afterWrites: Int, fate: Fate)?
        var heldBack: (afterWrites: Int, offset: Int, bytes: [UInt8])?
        var isPulled = false
        var isMounted = false
        var isEnding = false
        var error: String?
        var thread: PlatformThread?
    }

    private static let partBytes = 64

    /// Whether this machine can serve one.
    static var isPossible: Bool { Processes.isRoot && FileTree.exists("/dev/fuse") }

    private let state: Mutex<State>
    private let directory: String

    /// The statefile.
    var path: String { directory + "/statefile" }
    /// What the medium holds, read behind everybody's back.
    var content: [UInt8] { state.withLock { $0.content } }
    /// Whether the path is pulled at the moment.
    var isPulled: Bool { state.withLock { $0.isPulled } }

    init(byteCount: Int) throws {
        state = Mutex(State(content: [UInt8](repeating: 0, count: byteCount)))
        directory = "/tmp/holdfast-pulled-\(KernelRandom.bits64())"
        try FileTree.makeDirectory(directory)
        let thread = try PlatformThread.start(name: "hf-test-disk") { [self] in serve() }
        state.withLock { $0.thread = thread }
        let deadline = BootClock().now() + .seconds(30)
        while !state.withLock({ $0.isMounted }) {
            if let error = state.withLock({ $0.error }) { throw LabError(error) }
            guard BootClock().now() < deadline else { throw LabError("the disk was not mounted within 30 s") }
            LabPoller.wait(for: 2)
        }
    }

    /// The path is pulled during the write that follows after `afterWrites` others.
    func pull(afterWrites: Int, _ fate: Fate) { state.withLock { $0.pull = (afterWrites, fate) } }

    /// The path is there again.
    func plug() {
        state.withLock { state in
            state.isPulled = false
            state.pull = nil
        }
    }

    /// Takes the disk away; nothing may have it open any more.
    func end() {
        let thread = state.withLock { state in
            state.isEnding = true
            return state.thread.take()
        }
        thread?.join()
        _ = FileTree.removeDirectory(directory)
    }

    private func serve() {
        do throws(LabError) {
            let volume = try FuseVolume(
                at: directory,
                name: "holdfast-pulled",
                files: PulledFiles(disk: self)
            )
            state.withLock { $0.isMounted = true }
            while !state.withLock({ $0.isEnding }) {
                volume.serve()
                _ = LabPoller.readable([volume.number], milliseconds: 20)
            }
            volume.unmount()
        } catch {
            state.withLock { $0.error = "\(error)" }
        }
    }

    // MARK: as its files see it

    fileprivate func size() -> Int { state.withLock { $0.content.count } }

    /// Nil while the path is pulled.
    fileprivate func read(_ offset: Int, _ count: Int) -> [UInt8]? {
        state.withLock { state in
            guard !state.isPulled else { return nil }
            let end = min(offset + count, state.content.count)
            return offset < end ? Array(state.content[offset..<end]) : []
        }
    }

    /// Whether the caller sees success, and after how long.
    fileprivate func write(_ offset: Int, _ bytes: [UInt8]) -> (succeeds: Bool, afterMilliseconds: Int) {
        state.withLock { state in
            guard !state.isPulled, offset + bytes.count <= state.content.count else { return (false, 0) }
            guard let pull = state.pull, pull.afterWrites == 0 else {
                if let pull = state.pull { state.pull = (pull.afterWrites - 1, pull.fate) }
                state.content.replaceSubrange(offset..<offset + bytes.count, with: bytes)
                PulledDisk.landHeldBack(&state)
                return (true, 0)
            }
            state.pull = nil
            var landing: UInt8 = 0xFF
            var answer = (succeeds: false, afterMilliseconds: 0)
            switch pull.fate {
            case .torn(let parts): landing = parts
            case .landed: break
            case .late(let milliseconds): answer = (true, milliseconds)
            case .repeated(let afterWrites):
                state.heldBack = (afterWrites, offset, bytes)
                return answer
            }
            state.isPulled = !answer.succeeds
            for start in stride(from: 0, to: bytes.count, by: PulledDisk.partBytes)
            where landing & 1 << UInt8(start / PulledDisk.partBytes % 8) != 0 {
                let part = start..<start + PulledDisk.partBytes
                state.content.replaceSubrange(
                    offset + part.lowerBound..<offset + part.upperBound,
                    with: bytes[part]
                )
            }
            return answer
        }
    }

    /// One more write was carried out: what was held back may be next.
    private static func landHeldBack(_ state: inout State) {
        guard let late = state.heldBack else { return }
        state.heldBack = late.afterWrites > 1 ? (late.afterWrites - 1, late.offset, late.bytes) : nil
        guard state.heldBack == nil else { return }
        state.content.replaceSubrange(late.offset..<late.offset + late.bytes.count, with: late.bytes)
    }
}

/// The one file of the disk.
private final class PulledFiles: FuseFiles {
    private static let inputOutputError: Int32 = 5
    private let disk: PulledDisk

    init(disk: PulledDisk) { self.disk = disk }

    func node(_ number: UInt64) -> FuseNode? {
        switch number {
        case 1: FuseNode(number: 1, name: "", isDirectory: true, permissions: 0o700)
        case 2: FuseNode(number: 2, name: "statefile", size: Int64(disk.size()))
        default: nil
        }
    }

    func children(of directory: UInt64) -> [FuseNode] { directory == 1 ? [node(2)].compactMap { $0 } : [] }
    func create(_ name: String, in directory: UInt64) -> FuseNode? { nil }
    func open(_ node: UInt64) -> Int32 { 0 }
    func close(_ node: UInt64) {}
    func resize(_ node: UInt64, to size: Int64) -> Int32 { PulledFiles.inputOutputError }

    func read(_ node: UInt64, offset: Int64, count: Int, reply: FuseReply) {
        guard let bytes = disk.read(Int(offset), count) else {
            reply.finish(PulledFiles.inputOutputError)
            return
        }
        reply.finish(reading: bytes)
    }

    func write(_ node: UInt64, offset: Int64, bytes: [UInt8], reply: FuseReply) {
        let answer = disk.write(Int(offset), bytes)
        if answer.afterMilliseconds > 0 { LabPoller.wait(for: answer.afterMilliseconds) }
        if answer.succeeds {
            reply.finish(writing: bytes.count)
        } else {
            reply.finish(PulledFiles.inputOutputError)
        }
    }

    func sync(_ node: UInt64, reply: FuseReply) {
        reply.finish(disk.isPulled ? PulledFiles.inputOutputError : 0)
    }

    func control(_ node: UInt64, command: UInt32, input: [UInt8], outputCount: Int, reply: FuseReply) {
        reply.finish(PulledFiles.inputOutputError)
    }
}
