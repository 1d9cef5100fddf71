import PoolModel

/// A part that *format* creates if it is missing.
enum MadePart: Hashable, Sendable {
    /// The file with header and slots.
    case main
    /// A directory of run files.
    case directory(RunPart)
}

extension NFSDevice {
    /// Removes what this device created, as far as the server allows.
    ///
    /// The main file goes first, so that the rest cannot be mistaken for a statefile. Leftovers do not block
    /// the next *format*.
    package mutating func removeCreatedFiles() {
        defer { close() }
        guard !made.isEmpty else { return }
        let deadline = ToolTimeouts.deadline
        do throws(NFSError) {
            // The session may have ended with the request that failed.
            if session?.isOpen != true { session = try NFSSession.open(address, deadline: deadline) }
            if made.contains(.main) {
                try session.lend(.closed(address)) { session throws(NFSError) in
                    try session.remove(NFSDevice.mainName, in: session.root, deadline: deadline)
                }
            }
            for part in [RunPart.ballots, .poolRecords] where made.contains(.directory(part)) {
                try session.lend(.closed(address)) { session throws(NFSError) in
                    try NFSDevice.removeDirectory(part.directoryName, over: &session)
                }
            }
            made = []
        } catch {
            _ = fail(error)
        }
    }

    /// Each file has a deadline of its own, as in `formatBallots`.
    private static func removeDirectory(_ name: String, over session: inout NFSSession) throws(NFSError) {
        var deadline: MonotonicInstant { ToolTimeouts.deadline }
        guard let directory = try session.lookUp(name, in: session.root, deadline: deadline) else { return }
        for file in try session.list(directory.handle, name: name, deadline: deadline) {
            try session.remove(file, in: directory.handle, deadline: deadline)
        }
        try session.removeDirectory(name, in: session.root, deadline: deadline)
    }
}
