import CLinux

/// An ACPI power button, read as an input device beside systemd-logind, which still acts on it.
package final class PowerButton: Sendable {
    private let device: Descriptor

    /// Opens every power button that can be opened; `root` is a prefix for every path, for tests.
    package static func all(root: String = "") -> [PowerButton] {
        let folder = root + "/sys/class/input"
        return ((try? Folder.names(in: folder)) ?? []).sorted().compactMap { name in
            guard name.hasPrefix("event"),
                SmallFile.firstLine(of: "\(folder)/\(name)/device/name") == "Power Button"
            else { return nil }
            return try? PowerButton(path: "\(root)/dev/input/\(name)")
        }
    }

    private init(path: String) throws(SystemError) {
        device = try Descriptor.open(path, [.read, .nonblocking])
    }

    /// Readable when the button was touched; for a poller.
    package var descriptor: Int32 { device.number }

    /// Whether the button was pressed since the last call; nil once the device is gone.
    package func wasPressed() -> Bool? {
        // A `struct input_event` is two words of time, and one of type, code and value.
        var words = [UInt64](repeating: 0, count: 3 * 16)
        let got = unsafe words.withUnsafeMutableBytes { room in
            // At most the array is written.
            unsafe hf_read(device.number, room.baseAddress, room.count)
        }
        guard got > 0 else { return hf_is_again(got) ? false : nil }
        // EV_KEY, KEY_POWER, down.
        let press: UInt64 = 1 | 116 << 16 | 1 << 32
        return stride(from: 2, to: got / 8, by: 3).contains { words[$0] == press }
    }
}
