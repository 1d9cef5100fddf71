/// A host's public keys for live migration over SSH (decision 0201).
///
/// Each is a line as `ssh-keygen` writes it.
package struct SSHKeys: Codable, Hashable, Sendable {
    /// The key with which the host logs in on the others.
    package var client: String
    package var server: String

    /// The account that the package makes for these logins.
    package static let account = "holdfast-ssh"
    /// Where OpenSSH keeps the public key of its server.
    package static let serverKeyFile = "/etc/ssh/ssh_host_ed25519_key.pub"
    /// How the libvirt URIs begin that use these keys.
    package static let uriPrefix = "qemu+ssh://\(account)@"

    package init(client: String, server: String) {
        self.client = client
        self.server = server
    }

    /// The file `authorized_keys` that lets these hosts talk to libvirt, and gives them no shell.
    package static func authorizedKeys(_ hosts: [SSHKeys]) -> String {
        lines("restrict,command=\"virt-ssh-helper qemu:///system\"", hosts.map(\.client))
    }

    /// The file `known_hosts` for these hosts; they share the alias in integrations/ssh/holdfast.conf.
    package static func knownHosts(_ hosts: [SSHKeys]) -> String {
        lines("holdfast-pool", hosts.map(\.server))
    }

    /// Takes only the type and the digits of each key, so that a report cannot add options or lines.
    private static func lines(_ head: String, _ keys: [String]) -> String {
        keys.compactMap { key -> String? in
            let words = key.split(separator: " ")
            guard words.count >= 2, words[0] == "ssh-ed25519",
                words[1].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "+/=".contains($0)) })
            else { return nil }
            return "\(head) \(words[0]) \(words[1])\n"
        }.sorted().joined()
    }
}
