import FoundationEssentials
import Glibc
import LinuxPlatform
import ManagerAPI
import Mounts
import Testing

@testable import Hypervisors
@testable import StorageAccess

@Suite("The search for a file that took a disk's place")
final class SuccessorSearchTests {
    private let root = FileManager.default.temporaryDirectory.path + "/holdfast-search-\(UUID().uuidString)"
    private let disk: String

    /// The manager's last sign of life was at second 1000, and the host was certified dead at 1030.
    private var search = SuccessorSearch(unwatched: 1000...1030)
    private var isExplained: (String, FileStatus) -> Bool = { _, _ in false }

    init() throws {
        for directory in ["vms", "other/deep"] {
            try FileManager.default.createDirectory(
                atPath: root + "/" + directory,
                withIntermediateDirectories: true
            )
        }
        disk = root + "/vms/db"
        try make("vms/db", at: 1002)
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func make(
        _ name: String,
        at time: Double,
        directoryAt directoryTime: Double = 900,
        bytes: Int = 4096
    )
        throws
    {
        let path = root + "/" + name
        try Data(repeating: 1, count: bytes).write(to: URL(filePath: path))
        for (path, time) in [(path, time), (DiskImages.directory(of: path), directoryTime)] {
            try FileManager.default.setAttributes(
                [.modificationDate: Date(timeIntervalSince1970: time)],
                ofItemAtPath: path
            )
        }
    }

    private var isDoubted: Bool {
        search.hold(on: disk, images: [ImageLayer(path: disk, isQCOW2: false)], except: isExplained) != nil
    }

    @Test(
        "a file of the disk's size counts if it is new, or was written while the manager was silent",
        arguments: [
            (1004.0, 1001.0, true), (1015, 900, true),
            // A backup that the host's death cut off, one that goes on, and an older copy.
            (1004, 900, false), (1030, 900, false), (1001, 1001, false),
            // A copy that the operator made afterwards.
            (1100, 1100, false),
        ]
    )
    func times(written: Double, created: Double, counts: Bool) throws {
        try make("other/deep/copy", at: written, directoryAt: created)
        #expect(isDoubted == counts)
    }

    @Test func filesOfAnotherSizeOrOwnerDoNotCount() throws {
        try make("vms/larger", at: 1015, bytes: 8192)
        for name in ["web", "unmanaged", "left"] { try make("vms/" + name, at: 1015) }
        search.known = [try #require(DiskFile(root + "/vms/web", use: .write))]
        isExplained = { $0.hasSuffix("/unmanaged") || $0.hasSuffix("/left") && $1.modifiedSeconds <= 1015 }
        #expect(!isDoubted)
        isExplained = { $0.hasSuffix("/unmanaged") || $0.hasSuffix("/left") && $1.modifiedSeconds <= 1014 }
        #expect(isDoubted)
    }

    @Test(
        arguments: [(512 << 10, nil), (1 << 30, nil), (1 << 30, 0), (1 << 30, (1 << 30) - 1)] as [(Int, Int?)]
    )
    func aFileWithoutDataIsNoCopy(size: Int, dataAt: Int?) throws {
        let fresh = root + "/vms/fresh"
        try Data(count: 256 << 10).write(to: URL(filePath: fresh))
        for path in [disk, fresh] { #expect(unsafe truncate(path, size) == 0) }
        if let dataAt {
            let file = unsafe open(fresh, O_WRONLY)
            #expect(unsafe pwrite(file, "x", 1, dataAt) == 1)
            close(file)
        }
        for (path, time) in [(disk, 1002.0), (fresh, 1015)] {
            try FileManager.default.setAttributes(
                [.modificationDate: Date(timeIntervalSince1970: time)],
                ofItemAtPath: path
            )
        }
        #expect(isDoubted == (dataAt != nil))
    }

    @Test func aLaterMountHidesAnEarlierOne() {
        let table = MountTable(
            text: """
                30 22 8:1 / /srv/my\\040vms/x rw - xfs /dev/a rw
                31 22 0:51 / /srv/my\\040vms rw - nfs4 nas:/v rw
                22 1 8:2 / / rw - ext4 /dev/b rw
                """
        )
        #expect(table.mount(holding: "/srv/my vms/x/db")?.isLocal == false)
        #expect(table.mount(holding: "/srv/my vms2/db")?.isLocal == true)
    }

    @Test func aFileOnALocalFileSystemStandsOnlyForItself() {
        let (local, shared) = (
            DiskHomes.File(inode: 1, localDevice: "8:1"), DiskHomes.File(inode: 2, localDevice: nil)
        )
        let other = DiskHomes.File(inode: 3, localDevice: "8:1")
        #expect(!local.admits(other, isHome: false) && local.admits(other, isHome: true))
        #expect(!local.admits(shared, isHome: false) && !shared.admits(other, isHome: true))
        #expect(shared.admits(DiskHomes.File(inode: 9, localDevice: nil), isHome: false))
    }
}
