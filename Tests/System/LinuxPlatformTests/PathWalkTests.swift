import Glibc
import LinuxPlatform
import Testing

@Suite("Paths that somebody else may have redirected")
struct PathWalkTests {
    private let directory = TemporaryDirectory()
    private var root: String { directory.path }

    /// Everybody can write `open`, and `sticky` as in /tmp.
    init() throws {
        for (name, permissions) in [
            ("private", 0o700), ("open", 0o777), ("sticky", 0o1777), ("open/own", 0o755),
        ] {
            try Directory.makeNew(root + "/" + name, permissions: UInt32(permissions))
        }
        try directory.write("canary", to: "private/canary")
    }

    private func isRefused(_ body: () throws -> Void) -> Bool {
        do { try body() } catch { return (error as? SystemError)?.isUntrustedPath == true }
        return false
    }

    private func expectUntouched() throws {
        #expect(try directory.text(of: "private/canary") == "canary")
        #expect(try Directory.names(in: root + "/private") == ["canary"])
        #expect(try FileStatus.of(root + "/private").permissions == 0o700)
    }

    @Test("our own links work, whether they are absolute, relative or in a chain")
    func ownLinks() throws {
        try Directory.makeLink(root + "/sticky/images", to: root + "/open/../private/")
        try Directory.makeLink(root + "/images", to: "private")
        try Directory.makeLink(root + "/disk", to: "./images/canary")
        for name in ["images/canary", "disk", "images/../disk", "sticky/images/canary"] {
            #expect(try directory.text(of: name) == "canary")
        }
        try WholeFile.write([[1]], as: "new", in: root + "/images")
        #expect(try Directory.names(in: root + "/images/").sorted() == ["canary", "new"])
        #expect(isRefused { _ = try Descriptor.open(root + "/disk", [.read, .noFollow]) })
    }

    @Test("the kernel's links work")
    func kernelLinks() throws {
        let file = try Descriptor.open(root + "/private/canary", .read)
        try SmallFile.remove(root + "/private/canary")
        #expect(SmallFile.firstLine(of: "/proc/self/fd/\(file.number)") == "canary")
        _ = consume file
        #expect(SmallFile.firstLine(of: "/sys/class/net/lo/ifindex") == "1")
    }

    @Test(
        "no call follows a link that was moved in a place that others can write",
        arguments: ["open", "open/own", "sticky"]
    )
    func plantedLinks(place: String) throws {
        let (link, file) = ("\(root)/\(place)/link", "\(root)/\(place)/file")
        try Directory.makeLink(link + "-before", to: root + "/private")
        try Directory.makeLink(file + "-before", to: root + "/private/canary")
        #expect(SmallFile.firstLine(of: file + "-before") == "canary")
        usleep(200_000)
        for path in [link, file] { try WholeFile.rename(path + "-before", to: path) }
        #expect(Descriptor.isUntrusted(file) && Descriptor.isUntrusted(link + "/missing"))
        #expect(isRefused { _ = try SmallFile.read(file) })
        #expect(isRefused { _ = try Descriptor.open(file, [.write, .create, .truncate]) })
        #expect(isRefused { _ = try Directory.names(in: link) })
        #expect(isRefused { try WholeFile.write([[1]], as: "canary", in: link) })
        #expect(isRefused { try WholeFile.rename(link + "/canary", to: root + "/moved") })
        #expect(isRefused { try SmallFile.remove(link + "/canary") })
        #expect(isRefused { try Directory.remove(link + "/canary") })
        #expect(isRefused { try Directory.make(link) })
        #expect(isRefused { try Directory.make(link + "/new") })
        #expect(isRefused { try Directory.makeLink(link + "/new", to: "/") })
        #expect(isRefused { try Directory.setPermissions(0o755, of: link + "/") })
        try Directory.remove(root + "/" + place)
        #expect(!SmallFile.exists(root + "/" + place))
        try expectUntouched()
    }

    @Test("another account's link is refused", .enabled(if: geteuid() == 0))
    func otherOwners() throws {
        try Directory.makeLink(root + "/link", to: root + "/private/canary")
        #expect(unsafe lchown(root + "/link", 65534, 65534) == 0)
        #expect(isRefused { _ = try directory.text(of: "link") })
    }

    @Test("a link in the place of a temporary file is replaced", arguments: [true, false])
    func temporaryFile(isHard: Bool) throws {
        let (canary, planted) = (root + "/private/canary", root + "/.file.new")
        #expect(unsafe (isHard ? link(canary, planted) : symlink(canary, planted)) == 0)
        try WholeFile.write([Array("new".utf8)], as: "file", in: root)
        #expect(try directory.text(of: "file") == "new")
        try expectUntouched()
    }

    @Test("a planted hard link is neither copied nor overwritten, and a planted FIFO blocks nobody")
    func otherFiles() throws {
        #expect(unsafe link(root + "/private/canary", root + "/open/hard") == 0)
        #expect(isRefused { _ = try SmallFile.read(root + "/open/hard", .regular) })
        #expect(isRefused { _ = try Descriptor.open(root + "/open/hard", [.write, .create, .truncate]) })
        #expect(unsafe mkfifo(root + "/open/fifo", 0o600) == 0)
        #expect(isRefused { _ = try SmallFile.read(root + "/open/fifo") })
        try expectUntouched()
    }

    @Test("a loop of links ends with the kernel's error")
    func loop() throws {
        try Directory.makeLink(root + "/loop", to: "loop")
        #expect(throws: SystemError(call: "open", subject: root + "/loop", code: ELOOP)) {
            try directory.text(of: "loop")
        }
    }
}
