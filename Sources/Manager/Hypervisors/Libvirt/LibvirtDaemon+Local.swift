import LinuxPlatform
package import ManagerAPI

extension LibvirtDaemon {
    /// The daemon that this host uses, also while it is stopped.
    ///
    /// EL installs both, and enables the socket of one.
    package static var local: LibvirtDaemon {
        let signs = [
            "/run/libvirt/virtqemud-sock", "/etc/systemd/system/sockets.target.wants/virtqemud.socket",
        ]
        return signs.contains(where: SmallFile.exists) ? .virtqemud : .libvirtd
    }

    /// The end of a message about this host's libvirt.
    static var advice: String { "see 'systemctl status \(local)'" }
}
