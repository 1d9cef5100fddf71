import LabPlatform

/// Writes lines to standard output and standard error.
enum Terminal {
    static func say(_ text: String) {
        LabDescriptor(duplicating: 1).write(text: text + "\n")
    }

    static func complain(_ text: String) {
        LabDescriptor(duplicating: 2).write(text: text + "\n")
    }
}
