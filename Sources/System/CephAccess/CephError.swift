import Glibc
import LinuxPlatform

/// A failed request to Ceph, whose message names the command that repairs it.
package struct CephError: Error, Codable, Hashable, Sendable, CustomStringConvertible {
    /// The numbers are part of `ObjectAnswer`.
    package enum Kind: Int32, Codable, Sendable {
        /// `holdfast-ceph` is not installed.
        case noProgram = 1
        /// No answer came in time, so the request may still take effect.
        case unreachable
        /// The configuration or the key is missing or wrong.
        case login
        case noPool
        /// The object or image does not exist.
        case missing
        /// The user lacks a capability.
        case forbidden
        case blocklisted
        case full
        case failed
    }

    package let kind: Kind
    /// The errno that Ceph gave; 0 if it gave none.
    package let code: Int32
    package let description: String

    package init(_ kind: Kind, code: Int32 = 0, _ description: String) {
        (self.kind, self.code, self.description) = (kind, code, description)
    }

    /// The error of a connected client; `action` completes "cannot", as in "read the image a".
    package init(code: Int32, action: String, user: String, pool: String?) {
        let pool = pool ?? "POOL"
        let (kind, advice): (Kind, String) =
            switch code {
            case EPERM, EACCES:
                (
                    .forbidden,
                    "it lacks a capability; note its present ones ('ceph auth get client.\(user)'), and add them to:"
                        + " ceph auth caps client.\(user) mon 'profile rbd' osd 'profile rbd pool=\(pool)'"
                )
            case ENOENT: (.missing, "it does not exist")
            case ETIMEDOUT: (.unreachable, "Ceph does not answer; see 'ceph health detail'")
            case ESHUTDOWN:
                (
                    .blocklisted,
                    "it is blocklisted; if 'ceph osd blocklist ls' shows this host's address with ':0/0', run"
                        + " 'ceph osd blocklist rm ADDRESS'"
                )
            case ENOSPC: (.full, "Ceph is full; see 'ceph df', then delete data or add OSDs")
            case EDQUOT:
                (
                    .full,
                    "the quota is used up; raise it with 'ceph osd pool set-quota \(pool) max_bytes SIZE'"
                )
            default: (.failed, "\(SystemError.text(of: code)); see 'ceph health detail'")
            }
        self.init(
            kind,
            code: code,
            "client.\(user) cannot \(action) (\(SystemError.name(of: code))): \(advice)"
        )
    }

    /// The error of `rados_connect`.
    package init(connecting login: CephLogin, code: Int32) {
        let (client, name) = ("client.\(login.user)", SystemError.name(of: code))
        let remedy =
            login.key == nil
            ? "install it with 'ceph auth get \(client) -o /etc/ceph/ceph.\(client).keyring'"
            : "'ceph auth get-key \(client)' prints the right one"
        let make = "to create the user: ceph auth get-or-create \(client) mon 'profile rbd' osd 'profile rbd'"
        switch code {
        case EPERM, EACCES, ENOENT, EINVAL, EIO, EOPNOTSUPP:
            self.init(
                .login,
                code: code,
                "\(client) cannot log in to Ceph (\(name)): its key is missing or wrong; \(remedy); \(make)"
            )
        default:
            self.init(
                .unreachable,
                code: code,
                "Ceph's monitors do not answer \(client) (\(name)); check their addresses and 'ceph quorum_status'"
            )
        }
    }

    package static func noPool(_ pool: String) -> CephError {
        CephError(
            .noPool,
            code: ENOENT,
            "Ceph has no pool '\(pool)'; choose one of 'ceph osd pool ls', or create it with 'ceph osd pool create"
                + " \(pool) && rbd pool init \(pool)'"
        )
    }

    package static func noConfiguration(_ path: String?, code: Int32) -> CephError {
        let path = path ?? "/etc/ceph/ceph.conf"
        return CephError(
            .login,
            code: code,
            "\(path) cannot be read (\(SystemError.name(of: code))); fill it with what 'ceph config"
                + " generate-minimal-conf' prints on a Ceph host"
        )
    }

    package static let timeout = CephError(
        .unreachable,
        "Ceph did not answer in time; see 'ceph health detail'"
    )
}
