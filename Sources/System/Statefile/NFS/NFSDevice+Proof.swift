import ByteFormat
package import PoolModel

extension NFSDevice {
    /// Creates and removes a run file under a temporary name that readers ignore.
    ///
    /// This detects a read-only export, missing permissions and a full disk.
    package mutating func proveWriting(until deadline: MonotonicInstant) throws(StatefileError) {
        do throws(NFSError) {
            guard let directory = layout?.directory(.ballots) else { throw .closed(address) }
            let name = RunFileName(row: 0, run: 0).temporary(nonce: .random(in: 0 ... .max))
            let path = directory.path(name)
            let content = AlignedBuffer(minimumByteCount: directory.fileBytes)
            let file = try session.lend(.closed(address)) { session throws(NFSError) in
                try session.create(name, in: directory.handle, deadline: deadline)
            }
            var failure: NFSError?
            do throws(NFSError) {
                try session.writeLent(
                    content,
                    0..<directory.fileBytes,
                    to: file,
                    offsetBytes: 0,
                    name: path,
                    deadline: deadline,
                    closed: .closed(address)
                )
            } catch {
                failure = error
            }
            try session.lend(.closed(address)) { session throws(NFSError) in
                try session.remove(name, in: directory.handle, deadline: deadline)
            }
            if let failure { throw failure }
        } catch {
            throw fail(error)
        }
    }
}
