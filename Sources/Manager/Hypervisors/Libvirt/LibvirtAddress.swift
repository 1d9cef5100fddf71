/// Where the libvirt of a host is.
package struct LibvirtAddress: Sendable {
    /// libvirt's own address: `qemu:///system`.
    package var uri: String
    /// Where libvirt keeps the emulators' pid files; nil for a driver without emulators (`test:///default`).
    package var runDirectory: String?
    /// Where other hosts' libvirtd reach this libvirtd for live migration: `qemu+tls://host1/system`.
    package var migrationURI: String

    /// Nil where this process does not see libvirt's files; no hook asks the manager then.
    package var directories: LibvirtDirectories?

    package init(uri: String, runDirectory: String? = "/run/libvirt/qemu", migrationURI: String) {
        self.uri = uri
        self.runDirectory = runDirectory
        self.migrationURI = migrationURI
    }
}
