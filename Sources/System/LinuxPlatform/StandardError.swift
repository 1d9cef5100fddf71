import CLinux

/// The standard error stream, written without buffering.
package enum StandardError {
    /// Writes the whole text; may wait for its reader.
    package static func write(_ text: String) {
        let bytes = Array(text.utf8)
        unsafe bytes.withUnsafeBytes { room in
            // `count` bytes are read.
            unsafe ls_write_error(room.baseAddress, room.count)
        }
    }
}
