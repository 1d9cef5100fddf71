package import LinuxPlatform

/// The location of a statefile, as written in the configuration and on the command line.
///
/// - a path: `/srv/statefile`, `/dev/disk/by-id/scsi-36001405…`
/// - `iscsi://[user@]portal[:port][,portal2[:port]]/target/lun`
/// - `nfs://server/directory[?option=value&…]`
/// - `rados://pool[/namespace]/name[?user=&conf=]`
///
/// An address never holds a secret, because many people can read command lines and logs. CHAP secrets have
/// their own file.
package enum StatefileAddress: Hashable, Sendable, CustomStringConvertible {
    /// A regular file, or a block device that the kernel attached.
    case path(String)
    /// A logical unit, reached without the kernel.
    case iscsi(ISCSIAddress)
    /// A directory on a server, reached without the kernel.
    case nfs(NFSAddress)
    /// Objects in a Ceph pool.
    case rados(RADOSAddress)

    /// The accepted syntaxes of a statefile address, for error messages and help.
    package static let forms = """
        a path, iscsi://[user@]portal[:port][,portal2[:port]]/target/lun, \
        nfs://server/directory[?nfsport=&mountport=&uid=&gid=], or rados://pool[/namespace]/name[?user=&conf=]
        """

    /// Reads an address.
    package init(_ text: String) throws(StatefileAddressError) {
        guard let end = text.firstRange(ofCharacters: "://") else {
            guard !text.isEmpty else { throw .empty }
            self = .path(text)
            return
        }
        let rest = text[end.upperBound...]
        switch text[..<end.lowerBound] {
        case "iscsi": self = .iscsi(try ISCSIAddress(afterScheme: rest))
        case "nfs": self = .nfs(try NFSAddress(afterScheme: rest))
        case "rados": self = .rados(try RADOSAddress(afterScheme: rest))
        default: throw .unknownScheme(String(text[..<end.lowerBound]))
        }
    }

    /// The address as it is written; it holds no secret.
    package var description: String {
        switch self {
        case .path(let path): path
        case .iscsi(let address): "\(address)"
        case .nfs(let address): "\(address)"
        case .rados(let address): "\(address)"
        }
    }

    /// The file system path; nil for a URL.
    package var path: String? {
        if case .path(let path) = self { path } else { nil }
    }
}

/// Why a text is not a valid statefile address.
package enum StatefileAddressError: Error, Equatable, Sendable, CustomStringConvertible {
    case empty
    /// The text before `://` is not a known transport.
    case unknownScheme(String)
    /// The address contains a secret, which this error does not keep.
    case holdsSecret
    /// A portal or server is not an IP address.
    case notAnAddress(String)
    case tooManyPortals(Int)
    /// The same portal appears twice.
    case doublePortal(String)
    /// The target is not a valid iSCSI name.
    case badTarget(String)
    /// The LUN is not a number in the supported range.
    case badLUN(String)
    /// The user name is empty or has invalid characters.
    case badUser
    /// The directory is missing, or not absolute.
    case noDirectory(String)
    case unknownOption(String)
    /// The Ceph pool or the name is missing or invalid.
    case noObject
    case unknownCephOption(String)
    /// An option has an invalid value.
    case badOption(name: String, value: String, allowed: String)
    /// NFS version 4.
    case versionFour(String)

    /// What is wrong, without a subject, and what to write instead.
    package var description: String {
        switch self {
        case .empty: "is empty; use \(StatefileAddress.forms)"
        case .unknownScheme(let scheme): "begins with '\(scheme)://'; use \(StatefileAddress.forms)"
        case .holdsSecret:
            "holds a secret (user%secret@): everybody on this host can read command lines; write the user alone, "
                + "and the secret in a file of mode 600 (statefile.chap-file, --chap-file)"
        case .notAnAddress(let name):
            "names '\(name)', which is not an IP address: looking a name up may take longer than any deadline; "
                + "give the address, IPv6 in brackets"
        case .tooManyPortals(let count): "has \(count) portals; at most \(ISCSIAddress.portalLimit) are used"
        case .doublePortal(let portal): "names the portal \(portal) twice"
        case .badTarget(let target):
            "has '\(target)' as its target; a target's name begins with 'iqn.', 'eui.' or 'naa.' and has at most 223 "
                + "characters; use iscsi://portal/target/lun"
        case .badLUN(let text):
            "has '\(text)' as its LUN; use a number from 0 to \(ISCSIAddress.largestLUN)"
        case .badUser:
            "has an empty user name, or one with characters other than letters, digits and . _ - + :"
        case .noDirectory(let text): "has no directory ('\(text)'); use nfs://server/directory"
        case .unknownOption(let name):
            "has the option '\(name)'; the options are version, nfsport, mountport, uid and gid"
        case .noObject:
            "is not rados://pool/name or rados://pool/namespace/name, with letters, digits and . _ - + in each part"
        case .unknownCephOption(let name):
            "has the option '\(name)'; the options are user and conf, and the key belongs in Ceph's keyring"
        case .badOption(let name, let value, let allowed): "has \(name)=\(value); \(name) is \(allowed)"
        case .versionFour(let version):
            "asks for NFS version \(version): with the libnfs of Debian 12 (4.0.0) version 4 cannot write 4096 "
                + "bytes, and a lease that was lost once is never taken again; leave it out, or say version=3"
        }
    }
}

extension StringProtocol {
    /// The first occurrence of `wanted`.
    func firstRange(ofCharacters wanted: String) -> Range<Index>? {
        var start = startIndex
        while start < endIndex {
            if self[start...].hasPrefix(wanted) { return start..<index(start, offsetBy: wanted.count) }
            start = index(after: start)
        }
        return nil
    }
}

extension StatefileAddress {
    /// The servers that the address names; none for a path or for Ceph.
    package var servers: [SocketAddress] {
        switch self {
        case .iscsi(let address): address.portals
        case .nfs(let address): [SocketAddress(address.server, defaultPort: 2049)].compactMap(\.self)
        case .path, .rados: []
        }
    }
}
