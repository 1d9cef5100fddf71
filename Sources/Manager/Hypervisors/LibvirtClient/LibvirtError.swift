import CLibvirt
import ManagerAPI

/// Why libvirt did not do what it was asked.
package struct LibvirtError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// libvirtd is not there, or the connection broke: what was asked may have been done or not.
        case connection
        /// There is no such domain.
        case noDomain
        /// The definition cannot be used on any host.
        case definition
        /// This host's libvirt or emulator does not support the definition.
        case unsupported
        /// The daemon is older than `LibvirtDaemon.minimumVersion`.
        case tooOld
        /// Another job holds the domain; a later try can work.
        case busy
        /// The bitmaps of a checkpoint are missing or damaged.
        case checkpoint
        /// Any other error: libvirt did not carry out the call.
        case refused
    }

    package let kind: Kind
    /// libvirt's own words, as one line.
    package let description: String

    /// An error that did not come from libvirt.
    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }

    /// The error of the last call of this thread; to be asked for before any other call.
    static func last(_ attempt: String) -> LibvirtError {
        guard let error = unsafe virGetLastError() else {
            return LibvirtError(.refused, "\(attempt) failed, and libvirt does not say why")
        }
        // libvirt keeps the error, a thread's own, until the thread's next call; its text is copied here.
        let code = unsafe virErrorNumber(rawValue: UInt32(bitPattern: error.pointee.code))
        let text = unsafe error.pointee.message.map { unsafe String(cString: $0) } ?? "no text"
        return LibvirtError(kind(of: code), text.singleLine(limit: 1000))
    }

    private static func kind(of code: virErrorNumber) -> Kind {
        switch code {
        case VIR_ERR_NO_CONNECT, VIR_ERR_RPC, VIR_ERR_SYSTEM_ERROR, VIR_ERR_INVALID_CONN, VIR_ERR_NO_SERVER,
            VIR_ERR_AUTH_FAILED, VIR_ERR_AUTH_UNAVAILABLE, VIR_ERR_INTERNAL_ERROR, VIR_ERR_NO_CLIENT:
            // An internal error can also be a broken connection, so the outcome is unknown.
            .connection
        case VIR_ERR_NO_DOMAIN: .noDomain
        case VIR_ERR_OPERATION_TIMEOUT: .busy
        case VIR_ERR_CHECKPOINT_INCONSISTENT: .checkpoint
        case VIR_ERR_XML_ERROR, VIR_ERR_XML_DETAIL, VIR_ERR_XML_INVALID_SCHEMA: .definition
        case VIR_ERR_CONFIG_UNSUPPORTED, VIR_ERR_CPU_INCOMPATIBLE, VIR_ERR_NO_SECRET: .unsupported
        default: .refused
        }
    }
}
