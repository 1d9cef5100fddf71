import CSystemd
import Glibc

/// The journal and the service manager, through libsystemd.
///
/// The calls allocate, and wait while the receiver's queue is full, so no real-time thread may make them.
/// Without a journal or a service manager they do nothing.
package enum Systemd {
    /// The descriptors that systemd kept across a restart, by name.
    ///
    /// They are read once, because the call fails after one of them was closed. The corresponding C function
    /// is `sd_listen_fds_with_names`.
    package static let storedDescriptors: [String: Int32] = {
        // The list has `count` names. They and the list are ours to free.
        var list: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>? = nil
        let count = unsafe sd_listen_fds_with_names(0, &list)
        defer { unsafe free(list) }
        var numbers: [String: Int32] = [:]
        for index in 0..<max(count, 0) {
            guard let name = unsafe list?[Int(index)] else { continue }
            numbers[unsafe String(cString: name)] = SD_LISTEN_FDS_START + index
            unsafe free(name)
        }
        return numbers
    }()

    /// Sends the service manager a state such as `READY=1`, and a descriptor to store if there is one.
    ///
    /// The corresponding C function is `sd_pid_notify_with_fds`.
    package static func notify(_ state: String, descriptor: Int32? = nil) {
        let descriptors = descriptor.map { [$0] } ?? []
        // Text and list are read during the call.
        _ = unsafe sd_pid_notify_with_fds(0, 0, state, descriptors, UInt32(descriptors.count))
    }

    /// Writes one entry of `NAME=value` fields.
    ///
    /// It is lost while the journal is down; there is nowhere to report that. The corresponding C function is
    /// `sd_journal_sendv`.
    static func writeToJournal(_ fields: [String]) {
        var bytes = Array(fields.joined().utf8)
        unsafe bytes.withUnsafeMutableBytes { room in
            // The parts lie one after the other in `room`, and are read during the call.
            var next = room.baseAddress
            let parts = unsafe fields.map { field in
                defer { unsafe next = next?.advanced(by: field.utf8.count) }
                return unsafe iovec(iov_base: next, iov_len: field.utf8.count)
            }
            _ = unsafe sd_journal_sendv(parts, Int32(fields.count))
        }
    }
}
