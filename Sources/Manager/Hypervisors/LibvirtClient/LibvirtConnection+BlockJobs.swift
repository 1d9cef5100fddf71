import CLibvirt

/// Copies of a running domain's disks. A `device` is the target of a disk, such as `vda`.
extension LibvirtConnection {
    /// Begins to copy a disk with its backing images into a new file, or a device of its size.
    ///
    /// Once the job is ready, each write of the guest has reached both. The corresponding C function is
    /// `virDomainBlockCopy`.
    func beginCopy(of device: String, to destination: XMLTree, bandwidthMiB: Int?, in uuid: String)
        throws(LibvirtError)
    {
        var parameters: virTypedParameterPtr?
        var (count, room): (Int32, Int32) = (0, 0)
        // libvirt allocates a list that this function must free.
        defer { unsafe virTypedParamsFree(parameters, count) }
        let bytes = UInt64(clamping: bandwidthMiB ?? 0) << 20
        unsafe virTypedParamsAddULLong(&parameters, &count, &room, VIR_DOMAIN_BLOCK_COPY_BANDWIDTH, bytes)
        let flags =
            VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB.rawValue | VIR_DOMAIN_BLOCK_COPY_SYNCHRONOUS_WRITES.rawValue
            | (destination.attributes["type"] == "block" ? VIR_DOMAIN_BLOCK_COPY_REUSE_EXT.rawValue : 0)
        try unsafe call(uuid, "copy \(device)") {
            unsafe virDomainBlockCopy($0, device, destination.document, parameters, count, flags)
        }
    }

    /// The bytes that a job has copied and has to copy; both are 0 if the disk has no job.
    ///
    /// The corresponding C function is `virDomainGetBlockJobInfo`.
    func progress(ofJob device: String, in uuid: String) throws(LibvirtError) -> (done: Int, total: Int) {
        var info = virDomainBlockJobInfo()
        try unsafe call(uuid, "ask for the job of \(device)") {
            unsafe virDomainGetBlockJobInfo($0, device, &info, 0)
        }
        return (Int(clamping: info.cur), Int(clamping: info.end))
    }

    /// Waits for the end of a job, after which the guest has the copy if it `pivots`.
    ///
    /// The corresponding C function is `virDomainBlockJobAbort`.
    func endJob(of device: String, in uuid: String, pivots: Bool) throws(LibvirtError) {
        let flags = pivots ? VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT.rawValue : 0
        try unsafe call(uuid, "end the job of \(device)") { unsafe virDomainBlockJobAbort($0, device, flags) }
    }

    /// The size that the guest sees, in bytes.
    ///
    /// The corresponding C function is `virDomainGetBlockInfo`.
    func capacity(of device: String, in uuid: String) throws(LibvirtError) -> Int {
        var info = virDomainBlockInfo()
        try unsafe call(uuid, "measure \(device)") { unsafe virDomainGetBlockInfo($0, device, &info, 0) }
        return Int(clamping: info.capacity)
    }

    /// Tells the guest that the device at `path` has grown.
    ///
    /// The corresponding C function is `virDomainBlockResize`.
    func resize(_ path: String, in uuid: String, bytes: Int) throws(LibvirtError) {
        try unsafe call(uuid, "resize \(path)") {
            unsafe virDomainBlockResize(
                $0,
                path,
                UInt64(clamping: bytes),
                VIR_DOMAIN_BLOCK_RESIZE_BYTES.rawValue
            )
        }
    }

    /// Whether the guest is paused until somebody resumes it.
    ///
    /// A libvirtd that has ended during `suspend` has not saved the reason.
    func isSuspended(_ uuid: String) throws(LibvirtError) -> Bool {
        var (state, reason): (Int32, Int32) = (0, 0)
        try unsafe call(uuid, "ask for the state") { unsafe virDomainGetState($0, &state, &reason, 0) }
        return state == VIR_DOMAIN_PAUSED.rawValue
            && [VIR_DOMAIN_PAUSED_USER, VIR_DOMAIN_PAUSED_UNKNOWN].contains { $0.rawValue == reason }
    }

    /// Pauses the guest, whereupon QEMU completes all writes and flushes all images.
    ///
    /// The corresponding C function is `virDomainSuspend`.
    func suspend(_ uuid: String) throws(LibvirtError) {
        try unsafe call(uuid, "pause") { unsafe virDomainSuspend($0) }
    }
}
