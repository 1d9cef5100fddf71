import ManagerAPI
import Testing

@Suite("The hosts' SSH keys")
struct SSHKeysTests {
    @Test("a reported key adds one restricted line, or none")
    func reportsAddNoOptions() {
        let hosts = ["ssh-ed25519 AB+/ a\nssh-ed25519 CD", "ssh-ed25519 EF\nGH", "pty ssh-ed25519 IJ", ""].map
        {
            SSHKeys(client: $0, server: $0)
        }
        let line = "restrict,command=\"virt-ssh-helper qemu:///system\" ssh-ed25519 AB+/\n"
        #expect(SSHKeys.authorizedKeys(hosts) == line)
        #expect(SSHKeys.knownHosts(hosts) == "holdfast-pool ssh-ed25519 AB+/\n")
    }
}
