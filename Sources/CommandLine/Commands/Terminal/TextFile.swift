import FoundationEssentials
import LinuxPlatform

/// Text in a file, or on a standard stream for "-".
enum TextFile {
    static let limitBytes = 1 << 30

    static func read(_ file: String) throws(CommandFailure) -> String {
        if file == "-" {
            var text = ""
            while let line = readLine(strippingNewline: false) { text += line }
            return text
        }
        do {
            return try String(decoding: SmallFile.read(file, limit: limitBytes), as: UTF8.self)
        } catch {
            throw CommandFailure(
                .missing,
                "\(file) cannot be read: \(error); nothing was changed"
            )
        }
    }

    /// Only the owner may read the file, because definitions can hold passwords.
    static func write(_ text: String, to file: String) throws(CommandFailure) {
        try write(whole: text + "\n", to: file, permissions: 0o600)
    }

    static func write(whole text: String, to file: String, permissions: UInt32) throws(CommandFailure) {
        guard file != "-" else { return print(text, terminator: "") }
        let url = URL(filePath: file)
        do throws(SystemError) {
            try WholeFile.write(
                [Array(text.utf8)],
                as: url.lastPathComponent,
                in: url.deletingLastPathComponent().path,
                permissions: permissions
            )
        } catch { throw CommandFailure(.notWritten, "\(file) cannot be written: \(error)") }
    }
}
