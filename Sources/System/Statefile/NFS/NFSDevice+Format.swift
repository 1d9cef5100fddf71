package import ByteFormat
import LinuxPlatform
import PoolModel
package import StatefileLayout

/// *Format* leaves only one file per row, of run 0, in each of the two directories.
extension NFSDevice {
    /// Writes the whole ballot area from `buffer`, and makes room for pool records.
    ///
    /// Every file is new, so that no write of a former incarnation can land in it. Hosts of the former
    /// generation then find no record of theirs.
    ///
    /// The server commits hundreds of requests, one after the other. So each has a deadline of its own.
    package mutating func formatBallots(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry
    ) throws(StatefileError) {
        var deadline: MonotonicInstant { ToolTimeouts.deadline }
        do throws(NFSError) {
            // The header was written before, with this geometry.
            try findLayout(deadline: deadline)
            guard let header = layout?.header, header.geometry == geometry else { throw .closed(address) }
            let ballots = try makeDirectory(.ballots, header, deadline: deadline)
            for row in 0..<geometry.hostCount {
                let file = try makeFile(row, in: ballots, deadline: deadline)
                let bytes = row * ballots.fileBytes..<(row + 1) * ballots.fileBytes
                try session.writeLent(
                    buffer,
                    bytes,
                    to: file,
                    offsetBytes: 0,
                    name: ballots.name,
                    deadline: deadline,
                    closed: .closed(address)
                )
                try publish(row, in: ballots, deadline: deadline)
            }
            try removeOthers(in: ballots)
            if geometry.hasPoolRecords {
                let records = try makeDirectory(.poolRecords, header, deadline: deadline)
                for row in 0..<geometry.hostCount {
                    recordFiles[row] = try makeFile(row, in: records, deadline: deadline)
                    try publish(row, in: records, deadline: deadline)
                }
                try removeOthers(in: records)
            }
            try findLayout(deadline: deadline)
        } catch {
            throw fail(error)
        }
    }

    private static var temporarySuffix: String { ".format.new" }

    private mutating func makeDirectory(
        _ part: RunPart,
        _ header: StatefileHeader,
        deadline: MonotonicInstant
    ) throws(NFSError) -> RunDirectory {
        let (name, root) = (part.directoryName, try session.lend(.closed(address)) { $0.root })
        let known = try session.lend(.closed(address)) { session throws(NFSError) in
            try session.lookUp(name, in: root, deadline: deadline)
        }
        if let known {
            guard known.attributes.isDirectory else { throw .refused(address, .making(name), .notADirectory) }
            return RunDirectory(part: part, handle: known.handle, codec: header.codec)
        }
        let handle = try session.lend(.closed(address)) { session throws(NFSError) in
            try session.makeDirectory(name, in: root, deadline: deadline)
        }
        made.insert(.directory(part))
        return RunDirectory(part: part, handle: handle, codec: header.codec)
    }

    /// Creates a full-size file under a temporary name.
    private mutating func makeFile(
        _ row: Int,
        in directory: RunDirectory,
        deadline: MonotonicInstant
    ) throws(NFSError) -> NFSFileHandle {
        let name = ".\(row)" + NFSDevice.temporarySuffix
        return try session.lend(.closed(address)) { session throws(NFSError) in
            try session.remove(name, in: directory.handle, deadline: deadline)
            let file = try session.create(name, in: directory.handle, deadline: deadline)
            try session.extend(file, to: directory.fileBytes, name: directory.path(name), deadline: deadline)
            return file
        }
    }

    private mutating func publish(
        _ row: Int,
        in directory: RunDirectory,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        try session.lend(.closed(address)) { session throws(NFSError) in
            try session.rename(
                ".\(row)" + NFSDevice.temporarySuffix,
                to: RunFileName(row: row, run: 0).description,
                in: directory.handle,
                deadline: deadline
            )
        }
    }

    private mutating func removeOthers(in directory: RunDirectory) throws(NFSError) {
        try session.lend(.closed(address)) { session throws(NFSError) in
            let deadline = ToolTimeouts.deadline
            for name in try session.list(directory.handle, name: directory.name, deadline: deadline) {
                let file = RunFileName(name)
                let isOurs = file != nil || RunFileName.isTemporary(name)
                let isNew = file.map { $0.run == 0 && $0.row < directory.codec.geometry.hostCount } ?? false
                guard isOurs, !isNew else { continue }
                try session.remove(name, in: directory.handle, deadline: ToolTimeouts.deadline)
            }
        }
    }
}
