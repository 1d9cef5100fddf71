import LinuxPlatform

/// The descriptors that systemd passed at startup, as in sd_listen_fds(3).
enum InheritedDescriptors {
    /// The first descriptor that systemd passes.
    static let first: Int32 = 3

    /// The stored descriptor called `name`; nil if there is none or it is meant for another process.
    static func number(named name: String, in environment: [String: String], ownProcess: Int32) -> Int32? {
        guard environment["LISTEN_PID"] == "\(ownProcess)" else { return nil }
        guard let count = environment["LISTEN_FDS"].flatMap({ Int32($0) }), (1...1000).contains(count) else {
            return nil
        }
        let names = (environment["LISTEN_FDNAMES"] ?? "").split(
            separator: ":",
            omittingEmptySubsequences: false
        )
        guard let index = names.firstIndex(of: Substring(name)), index < Int(count) else { return nil }
        return first + Int32(index)
    }
}

/// Finds the number of an open descriptor by its file; for the descriptor store only, on an ordinary thread.
enum OpenDescriptors {
    /// The descriptor of this process whose file is `path`, or what that links to; nil when none is.
    static func number(of path: String) -> Int32? {
        let path = target(of: path)
        guard let names = try? Folder.names(in: "/proc/self/fd") else { return nil }
        for name in names.sorted() {
            guard let target = Folder.target(ofLink: "/proc/self/fd/\(name)") else {
                continue
            }
            if target == path { return Int32(name) }
            // An inherited descriptor was opened in the former daemon's mount namespace, which is gone. Its
            // link lacks the mount point: "/watchdog". Other files are not touched, because they may hang.
            guard target == "/" || path.hasSuffix(target), let wanted = try? FileStatus.of(path) else {
                continue
            }
            if (try? FileStatus.of("/proc/self/fd/\(name)")) == wanted { return Int32(name) }
        }
        return nil
    }

    /// Resolves a few levels of symbolic links, such as udev's device names.
    static func target(of path: String) -> String {
        var path = path
        for _ in 0..<8 {
            guard let next = Folder.target(ofLink: path) else { break }
            let folder = path.split(separator: "/").dropLast().map { "/" + $0 }.joined()
            path = next.hasPrefix("/") ? next : folder + "/" + next
        }
        return path
    }
}
