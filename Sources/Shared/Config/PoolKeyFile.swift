import LinuxPlatform

/// A key file's attributes, and the rule about who may read it.
struct KeyFileAccess {
    var isRegular: Bool
    var mode: Int
    var owner: Int

    /// What is wrong with the file for a daemon of user `effectiveUser`; nil when nothing is.
    func obstacle(effectiveUser: Int) -> String? {
        guard isRegular else { return "must be a regular file, not a link, directory or device" }
        guard owner == 0 || owner == effectiveUser else {
            return
                "belongs to user \(owner); it must belong to root, because its owner can stop every host"
        }
        guard mode & 0o077 == 0 else {
            return "has mode \(String(mode & 0o7777, radix: 8)): users other than its owner can read or"
                + " change it, and with it stop every host of the pool; run 'chmod 600' on it"
        }
        return nil
    }
}

extension PoolKeys {
    /// Reads the key file at `path`, which only its owner, root or the daemon's own user, may read.
    ///
    /// Blocks on the disk; ordinary threads only.
    package init(contentsOf path: String, limit: Int = 2) throws(ConfigError) {
        func looking<Value>(_ look: () throws(SystemError) -> Value) throws(ConfigError) -> Value {
            do throws(SystemError) { return try look() } catch {
                throw ConfigError(path, "the key file cannot be read (\(error.words)); restore it")
            }
        }
        let status = try looking { () throws(SystemError) in try FileStatus.of(path) }
        let access = KeyFileAccess(
            isRegular: status.kind == .regular && Directory.target(ofLink: path) == nil,
            mode: Int(status.permissions),
            owner: Int(status.owner)
        )
        if let obstacle = access.obstacle(effectiveUser: Int(OwnProcess.user)) {
            throw ConfigError(path, "the key file \(obstacle)")
        }
        guard status.byteCount <= 4096 else {
            throw ConfigError(path, "is \(status.byteCount) bytes long; not a key file")
        }
        let bytes = try looking { () throws(SystemError) in try SmallFile.read(path) }
        do throws(ConfigMistake) {
            self = try PoolKeys(text: String(decoding: bytes, as: UTF8.self), limit: limit)
        } catch {
            throw ConfigError(file: path, mistakes: [error])
        }
    }
}
