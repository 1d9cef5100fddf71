package import ByteFormat
import Glibc
import LinuxPlatform
package import PoolModel
package import StatefileLayout

/// Ballot records: a file for each host and daemon run.
extension NFSDevice {
    /// How often a changing directory is reread before the read fails.
    static var repeatLimit: Int { 16 }

    /// Reads the ballot sub-blocks of the first rows.
    ///
    /// The call lists the directory, looks up and reads each file, and lists the directory again. It starts
    /// over if the list changed or a file is gone or stale. A row's sub-blocks come from its newest file with
    /// an intact record. Without such a file they are zeros, and the ballot read fails.
    package mutating func readBallots(
        _ geometry: StatefileGeometry,
        rowCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let start = clock.now()
        do throws(NFSError) {
            guard let directory = layout?.directory(.ballots), geometry == directory.codec.geometry else {
                throw .refused(address, .lookingUp(RunPart.ballots.directoryName), .noSuchName)
            }
            try readBallots(directory, rowCount, into: &buffer, deadline: deadline)
        } catch {
            throw fail(error)
        }
        record(since: start)
    }

    private mutating func readBallots(
        _ directory: RunDirectory,
        _ rowCount: Int,
        into buffer: inout AlignedBuffer,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        for _ in 0..<NFSDevice.repeatLimit {
            do throws(NFSError) {
                let isSettled = try session.lend(.closed(address)) { session throws(NFSError) in
                    let before = try directory.listing(over: &session, deadline: deadline)
                    try directory.readNewest(
                        of: before,
                        rowCount: rowCount,
                        into: &buffer,
                        over: &session,
                        deadline: deadline
                    )
                    return try directory.listing(over: &session, deadline: deadline) == before
                }
                if isSettled { return }
            } catch {
                guard error.isSurpassed, session?.isOpen == true else { throw error }
            }
        }
        throw .restless(address, name: directory.name)
    }

    /// Writes one sub-block of this run's file.
    package mutating func writeBallot(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry,
        owner: HostIndex,
        subBlock: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        let start = clock.now()
        do throws(NFSError) {
            guard let own = writer?.own, writer?.part == .ballots else {
                throw .noOwnFile(address, directory: RunPart.ballots.directoryName)
            }
            precondition(own.row == owner.row, "a host writes its own ballots only")
            try writeToRunFile(
                own.handle,
                buffer,
                geometry.ballotBytes,
                subBlock * geometry.ballotBytes,
                .ballots,
                deadline: deadline
            )
        } catch {
            throw fail(error)
        }
        record(since: start)
    }
}

extension RunDirectory {
    /// Reads each row's newest file with an intact record into `buffer`, or zeros if there is none.
    ///
    /// Throws `noSuchName` if a file has vanished. A newer file then exists, and the listing is out of date.
    func readNewest(
        of listing: RunFileListing,
        rowCount: Int,
        into buffer: inout AlignedBuffer,
        over session: inout NFSSession,
        deadline: MonotonicInstant
    ) throws(NFSError) {
        buffer.withMutableBytes(in: 0..<rowCount * fileBytes) { bytes in
            // SAFETY: the pointer and its count are those of the span. Unoptimised, a loop takes 50 ms.
            unsafe bytes.withUnsafeMutableBytes { raw in
                if let start = raw.baseAddress { unsafe memset(start, 0, raw.count) }
            }
        }
        var candidates = (0..<rowCount).map { listing.files(of: $0) }
        // The loop repeats only if a newest file has no intact record.
        while true {
            let files = candidates.compactMap(\.last)
            guard !files.isEmpty else { return }
            let found = try session.lookUp(files.map(\.description), in: handle, deadline: deadline)
            var parts: [NFSReadPart] = []
            for (file, entry) in zip(files, found) {
                guard let entry else { throw session.gone(path(file.description)) }
                guard entry.attributes.byteCount >= UInt64(fileBytes) else { continue }
                parts.append(
                    NFSReadPart(
                        file: entry.handle,
                        offsetBytes: 0,
                        byteCount: fileBytes,
                        bufferOffset: file.row * fileBytes
                    )
                )
            }
            try session.read(parts, into: &buffer, name: name, deadline: deadline)
            for file in files {
                let isWhole = holdsRecord(buffer, row: file.row)
                candidates[file.row] = isWhole ? [] : candidates[file.row].dropLast()
            }
        }
    }

    private func holdsRecord(_ buffer: borrowing AlignedBuffer, row: Int) -> Bool {
        (0..<positionCount).contains { position in
            let start = row * fileBytes + position * strideBytes
            return buffer.withBytes(in: start..<start + strideBytes) { bytes in
                sequence(bytes, row: row, position: position) != nil
            }
        }
    }
}
