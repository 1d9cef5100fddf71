import CLinux

extension OwnProcess {
    /// The environment variables by name.
    package static var environment: [String: String] {
        var variables: [String: String] = [:]
        var index = 0
        // The list ends with a null pointer, and Holdfast never changes it.
        while let entry = unsafe ls_environment_entry(index) {
            let bytes = unsafe String(cString: entry).utf8
            index += 1
            guard let sign = bytes.firstIndex(of: UInt8(ascii: "=")) else { continue }
            let value = bytes[sign...].dropFirst()
            variables[String(decoding: bytes[..<sign], as: UTF8.self)] = String(
                decoding: value,
                as: UTF8.self
            )
        }
        return variables
    }

    /// Whether this process may write to `path`; the corresponding C function is `access`.
    package static func mayWrite(to path: String) -> Bool { unsafe hf_access_as(0, 0, path, 2) == 0 }

    /// Whether this process may execute `path`; the corresponding C function is `access`.
    package static func mayExecute(_ path: String) -> Bool { unsafe hf_access_as(0, 0, path, 1) == 0 }

    /// Where temporary files go.
    package static var temporaryDirectory: String { environment["TMPDIR"] ?? "/tmp" }
}
