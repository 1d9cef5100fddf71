import CLinux

/// A user and a group, for work that must not have root's rights.
package struct Account: Sendable {
    let user: UInt32
    let group: UInt32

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
