import CLinux

/// What DRBD's own tools cannot do safely on a host that has other accounts.
///
/// Every call may block.
package enum DRBDCalls {
    /// Sets up the link of `resource`, or with `isNew` false changes the secret of one that exists.
    ///
    /// `drbdsetup` would show the secret to every account, as an argument.
    package static func link(
        _ resource: String,
        own: SocketAddress,
        peer: SocketAddress,
        secret: String,
        isNew: Bool
    ) throws(ToolFailure) {
        var (own, peer) = (own.native, peer.native)
        // A dead peer is noticed within 7 s; both timeouts are in tenths of a second. Keep `timeout` short,
        // because a disconnect waits for it (findings/drbd-forced-disconnect-waits.sh).
        // With `ko_count`, DRBD itself still waits 42 s for a peer that hangs.
        let times = hf_drbd_times(
            connect_interval: 3,
            ping_interval: 3,
            ping_timeout: 20,
            timeout: 15,
            ko_count: 28
        )
        let request = Int32(isNew ? HF_DRBD_CONNECT : HF_DRBD_CHANGE_LINK)
        // Both texts and both addresses are only read, during the call.
        let result = unsafe hf_drbd_link(request, resource, &own, &peer, secret, times)
        guard result != 0 else { return }
        let cause = result < 0 ? "\(SystemError("netlink", "drbd", result: result))" : "its error \(result)"
        throw ToolFailure("DRBD does not set up the link of \(resource) (\(cause)); see 'dmesg'")
    }

    /// Makes root the owner of the file that `drbdsetup` and `drbdmeta` lock for a device.
    ///
    /// Any account can make that file first, and the tools then fail.
    package static func reserveLock(ofMinor minor: String) throws(SystemError) {
        let path = "/var/lock/drbd-147-\(minor)"
        let itself: OpenMode = [.read, .nonblocking, OpenMode(rawValue: UInt32(HF_NOFOLLOW))]
        // The directory is sticky, so no other account can replace a file of root.
        if let file = try? Descriptor.open(path, itself).status(), file.kind == .regular, file.owner == 0,
            file.permissions & 0o077 == 0
        {
            return
        }
        let spare = "\(path).\(KernelRandom.bits64())"
        _ = try Descriptor.open(spare, [.write, .create, .exclusive])
        defer { try? SmallFile.remove(spare) }
        // An exchange needs something at `path`, and a rename anything but a directory.
        // Both texts are only read, during the call.
        for _ in 0..<100 where unsafe hf_exchange(spare, path) == 0 || hf_rename(spare, path) == 0 { return }
        try WholeFile.rename(spare, to: path)
    }
}
