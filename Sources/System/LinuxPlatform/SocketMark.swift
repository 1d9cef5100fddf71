import CLinux
import CSocketMark

/// The mark that lets a process's packets through the closed gate ([GATE-2]).
package enum SocketMark {
    private static let variable = "HOLDFAST_SOCKET_MARK"

    /// Marks every IP socket that this process or its libraries make from now on.
    package static func set(_ mark: UInt32) { hf_mark_sockets(mark) }

    /// The environment with which a helper program can `inherit` the mark.
    package static var environment: [String] {
        hf_socket_mark() == 0 ? [] : ["\(variable)=\(hf_socket_mark())"]
    }

    package static func inherit() { set(OwnProcess.environment[variable].flatMap { UInt32($0) } ?? 0) }
}

/// Tells this host's own addresses from those of others.
package enum OwnHost {
    /// Whether the name or address leads to this host; nil if it cannot be resolved.
    ///
    /// The call may block.
    package static func isNamed(_ host: String) -> Bool? {
        let answer = unsafe ls_is_own_host(host)
        return answer < 0 ? nil : answer > 0
    }
}
