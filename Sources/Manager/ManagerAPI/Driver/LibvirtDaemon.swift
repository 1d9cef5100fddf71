/// The daemon that runs libvirt's QEMU driver; its unit and its configuration file have the same name.
package enum LibvirtDaemon: String, CaseIterable, Codable, Sendable {
    case libvirtd
    /// One of the modular daemons, which are the default on EL.
    case virtqemud

    /// The oldest libvirt that Holdfast accepts.
    ///
    /// An older one cannot remove a definition without deleting the VM's TPM state.
    package static let minimumVersion = [8, 9, 0]

    /// Why a daemon of this version is refused; nil if it is not.
    package static func refusal(ofVersion version: [Int]) -> String? {
        guard version.lexicographicallyPrecedes(minimumVersion) else { return nil }
        return
            "libvirt \(version.dotted) is too old: Holdfast needs \(minimumVersion.dotted) or later, because"
            + " an older one deletes a VM's TPM state together with its definition. Upgrade this host's libvirt"
    }
}

extension [Int] {
    /// A version as text, such as `11.3.0`.
    var dotted: String { map { "\($0)" }.joined(separator: ".") }
}
