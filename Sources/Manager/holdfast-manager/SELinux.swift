import LinuxPlatform

/// What the kernel's selinuxfs says about the loaded policy.
enum SELinux {
    /// Lets confined emulators open images on NFS.
    static let nfsBoolean = "virt_use_nfs"

    private static let directory = "/sys/fs/selinux"

    static var isEnforcing: Bool { SmallFile.firstLine(of: directory + "/enforce") == "1" }

    /// Whether the policy has a type of integrations/selinux/holdfast.cil.
    ///
    /// The kernel answers EINVAL to an unknown context. Any other error proves nothing.
    static var hasPolicyModule: Bool {
        do throws(SystemError) {
            try SmallFile.set(directory + "/context", to: "system_u:object_r:holdfast_hook_exec_t:s0")
            return true
        } catch {
            return error.name != "EINVAL"
        }
    }

    /// False also if the policy has no such boolean.
    ///
    /// Its file holds the current and the pending value.
    static func isOff(_ boolean: String) -> Bool {
        SmallFile.firstLine(of: "\(directory)/booleans/\(boolean)")?.first == "0"
    }
}
