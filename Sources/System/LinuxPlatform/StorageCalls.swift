import CLinux

extension Descriptor {
    /// Sends a SCSI command with `data`, or else accepts up to `replyLimit` bytes.
    ///
    /// Returns the SCSI status, with the reply if it is 0 and the sense data otherwise. It blocks for up to
    /// two minutes, because a timeout makes the kernel reset the unit. The corresponding C function is
    /// `ioctl(SG_IO)`.
    package func scsiCommand(_ command: [UInt8], data: [UInt8], replyLimit: Int, path: String)
        throws(SystemError) -> (status: Int, bytes: [UInt8])
    {
        var buffer = data.isEmpty ? [UInt8](repeating: 0, count: replyLimit) : data
        var (count, sense) = (buffer.count, [UInt8](repeating: 0, count: Int(HF_SENSE_BYTES)))
        // The arrays have the sizes that are passed, and live during the call.
        let status = unsafe hf_scsi_command(
            number,
            command,
            command.count,
            !data.isEmpty,
            &buffer,
            &count,
            &sense,
            120_000
        )
        guard status >= 0 else { throw SystemError("ioctl(SG_IO)", path, result: status) }
        return (Int(status), status == 0 ? Array(buffer.prefix(count)) : sense)
    }
}

extension SocketAddress {
    /// Sends a datagram to this IPv4 address that bears `source`, another host's address, as its sender.
    ///
    /// The corresponding C function is `sendto`, with `IP_TRANSPARENT`.
    package func send(_ bytes: [UInt8], as source: SocketAddress) throws(SystemError) {
        var (from, to) = (source.native, native)
        // All three live during the call.
        let result = unsafe hf_send_as(&from, &to, bytes, bytes.count)
        guard result == 0 else { throw SystemError("sendto", description, result: result) }
    }
}
