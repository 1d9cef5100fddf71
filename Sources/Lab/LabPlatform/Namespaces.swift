import CLab

/// The namespaces, mounts and process settings that isolate a lab host.
package enum Namespaces {
    /// Enters a named network namespace of ip(8).
    package static func enterNetwork(_ name: String) throws(LabError) {
        let path = "/run/netns/" + name
        // SAFETY: both texts are NUL-terminated copies that live during the call.
        try check(unsafe clab_enter_namespace(path, "net"), "enter network namespace \(path)")
    }

    /// Creates a mount namespace for this process, and a PID namespace in which its next child is PID 1.
    package static func separateMountsAndPids() throws(LabError) {
        try check(clab_unshare_mount_and_pid(), "unshare the mount and PID namespaces")
        try check(clab_private_mounts(), "make all mounts private")
    }

    /// Mounts the /proc of the PID namespace.
    package static func mountProc() throws(LabError) {
        try check(clab_mount_proc(), "mount /proc")
    }

    /// Mounts a /sys for the current network namespace and keeps the old cgroup mounts.
    package static func renewSys(stage: String) throws(LabError) {
        try FileTree.makeDirectory(stage)
        // SAFETY: the text is a NUL-terminated copy that lives during the call.
        try check(unsafe clab_renew_sys(stage), "mount a /sys for the network namespace at \(stage)")
    }

    /// Bind-mounts `source` over `target`.
    package static func bind(_ source: String, over target: String) throws(LabError) {
        // SAFETY: both texts are NUL-terminated copies that live during the call.
        try check(unsafe clab_bind(source, target), "bind \(source) over \(target)")
    }

    /// Unmounts `target`, even while it is in use; returns whether it was mounted.
    @discardableResult
    package static func detach(_ target: String) -> Bool {
        // SAFETY: the text is a NUL-terminated copy that lives during the call.
        unsafe clab_detach(target) == 0
    }

    /// Real-time scheduling for this process, not for its children; false where not permitted.
    package static func becomeRealtime(priority: Int32) -> Bool {
        clab_realtime(priority) == 0
    }

    private static func check(_ outcome: Int32, _ attempt: String) throws(LabError) {
        guard outcome >= 0 else { throw LabError(attempt, errorNumber: outcome) }
    }
}
