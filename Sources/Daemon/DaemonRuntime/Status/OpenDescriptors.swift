import LinuxPlatform

/// Finds the number of an open descriptor by its file; for the descriptor store only, on an ordinary thread.
enum OpenDescriptors {
    /// The descriptor of this process whose file is `path`, or what that links to; nil when none is.
    static func number(of path: String) -> Int32? {
        let path = target(of: path)
        guard let names = try? Directory.names(in: "/proc/self/fd") else { return nil }
        for name in names.sorted() {
            guard let target = Directory.target(ofLink: "/proc/self/fd/\(name)") else {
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
            guard let next = Directory.target(ofLink: path) else { break }
            let directory = path.split(separator: "/").dropLast().map { "/" + $0 }.joined()
            path = next.hasPrefix("/") ? next : directory + "/" + next
        }
        return path
    }
}
