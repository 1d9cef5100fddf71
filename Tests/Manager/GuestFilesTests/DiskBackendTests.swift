import Foundation
import HypervisorContract
import LinuxPlatform
import PoolModel
import StorageAccess
import Testing

@Suite("Each kind of storage keeps the contract")
struct DiskBackendTests {
    private let path = FileManager.default.temporaryDirectory.path + "/holdfast-disk-\(UUID().uuidString)"

    @discardableResult
    private func run(_ program: String, _ arguments: String...) throws -> String {
        let deadline = BootClock().now() + .seconds(120)
        return try ProgramRun(program, arguments, environment: [], deadline: deadline).output
            .trimmingCharacters(in: .newlines)
    }

    @Test func file() throws {
        defer { try? FileManager.default.removeItem(atPath: path) }
        try Data(count: 8192).write(to: URL(filePath: path))
        #expect(try DiskContract.violations(of: path, kind: "FileBackend", gone: path + "-gone") == [])
    }

    @Test(
        .enabled(if: getuid() == 0 && SmallFile.exists("/dev/loop-control"), "it needs root and loop devices")
    )
    func blockDevice() throws {
        defer { try? FileManager.default.removeItem(atPath: path) }
        try Data(count: 8192).write(to: URL(filePath: path))
        let device = try run("/sbin/losetup", "--find", "--show", path)
        defer { _ = try? run("/sbin/losetup", "--detach", device) }
        #expect(
            try DiskContract.violations(of: device, kind: "FileBackend", gone: "/dev/holdfast-gone") == []
        )
    }

    /// Only the servers are probed, so a listening socket is all that these backends see of them.
    @Test(arguments: [("NetworkBackend", "tcp"), ("RBDBackend", "ceph")])
    func servers(kind: String, scheme: String) throws {
        // The port says nothing about the kind.
        let port: UInt16 = 3301
        let net = "127.\(Int.random(in: 1...250)).\(Int.random(in: 1...250))"
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(listener) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = unsafe inet_addr(net + ".2")
        let bound = unsafe withUnsafeBytes(of: address) {
            unsafe bind(listener, $0.bindMemory(to: sockaddr.self).baseAddress, socklen_t($0.count))
        }
        try #require(bound == 0 && listen(listener, 64) == 0)
        let gone = "\(scheme):\(net).3:\(port)"
        #expect(
            try DiskContract.violations(of: "\(gone) or \(scheme):\(net).2:\(port)", kind: kind, gone: gone)
                == []
        )
    }
}
