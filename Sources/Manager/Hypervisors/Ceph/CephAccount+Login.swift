package import CephAccess
import FoundationEssentials
import LinuxPlatform
package import ManagerAPI
import PoolModel

extension CephAccount {
    /// The login with the key that this host's libvirt has; it blocks for as long as libvirt hangs.
    package func login(libvirtURI: String) throws(CephError) -> CephLogin {
        let connection: LibvirtConnection
        do { connection = try LibvirtConnection(uri: libvirtURI) } catch {
            throw CephError(.login, "libvirt does not give the key: \(error)")
        }
        return try login(connection)
    }

    /// The login; with a private secret, which nobody can read, Ceph looks for the user's keyring on this
    /// host.
    func login(_ connection: LibvirtConnection) throws(CephError) -> CephLogin {
        // The user defaults to "admin", as in QEMU and librados.
        var login = CephLogin(user: user ?? "admin", configuration: configuration, monitors: monitors)
        guard let secret else { return login }
        do { login.key = try connection.value(ofSecret: secret).map { Data($0).base64EncodedString() } } catch
        {
            throw CephError(.login, "the secret \(secret) cannot be read: \(error)")
        }
        return login
    }

    /// Inspects disks of this account, for at most 15 s; a failure is the finding of each of them.
    func inspect(_ disks: [RBDDisk], _ connection: LibvirtConnection, _ adjust: (inout RBDInspection) -> Void)
        -> RBDInspection.Answer
    {
        do throws(CephError) {
            var request = RBDInspection(login: try login(connection), images: disks.map(\.image))
            adjust(&request)
            return try request.run(until: BootClock().now() + .seconds(RBDInspection.timeoutSeconds + 5))
        } catch {
            return RBDInspection.Answer(findings: disks.map { _ in RBDInspection.Finding(error: error) })
        }
    }
}

extension StartChecks {
    var rbdDisks: [RBDDisk] {
        domain.rbdDisks { name in connection.text(ofPool: name).flatMap { try? XMLTree(parsing: $0) } }
    }
}
