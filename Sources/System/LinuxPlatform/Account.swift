import CLinux

/// A user and a group, for work that must not have root's rights.
package struct Account: Sendable {
    package let user: UInt32
    package let group: UInt32

    /// The values are those of access(2).
    package enum Use: Int32 {
        case reach = 0
        case read = 4
        case write = 6
    }

    package init(user: UInt32, group: UInt32) { (self.user, self.group) = (user, group) }

    /// Why this user could not use the file; nil if it could, or if this process may not ask as that user.
    ///
    /// The call may block. The corresponding C function is `faccessat2`.
    package func refusal(toUse path: String, _ use: Use) -> SystemError? {
        // The string lives during the call.
        let result = unsafe hf_access_as(user, group, path, use.rawValue)
        return result == 0 ? nil : SystemError("access", path, result: result)
    }

    /// Runs `body` while this thread uses files as this user, for a file server that does not trust root.
    ///
    /// The corresponding C functions are `setfsuid` and `setfsgid`.
    package func usingFiles<Value>(_ body: () throws(SystemError) -> Value) throws(SystemError) -> Value {
        hf_use_files_as(user, group)
        defer { hf_use_files_as_self() }
        return try body()
    }

    /// `holdfast-net`, which speaks HTTP and SMTP, or else `nobody`; nil unless this process is root's.
    package static var network: Account? {
        guard OwnProcess.user == 0 else { return nil }
        var (user, group): (UInt32, UInt32) = (65534, 65534)
        // Both pointers are valid during the call, which writes one number to each.
        _ = unsafe hf_find_user("holdfast-net", &user, &group)
        return Account(user: user, group: group)
    }

    /// Makes this process that user for good.
    ///
    /// The corresponding C functions are `setgroups`, `setresgid` and `setresuid`.
    package func become() throws(SystemError) {
        let result = hf_become(user, group)
        guard result == 0 else { throw SystemError("setresuid", "user \(user)", result: result) }
    }
}
