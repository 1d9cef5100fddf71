package import ByteFormat
import LinuxPlatform
package import PoolModel
package import StatefileLayout

/// The settings of a new statefile.
package struct StatefilePlan: Sendable {
    /// The host table, in the order of the rows.
    package var hostNames: [String]
    /// The timing of the pool.
    package var timing: TimingChoice
    /// The largest certainly-dead time D of the pool; nil for the D that the timing gives.
    package var largestD: TimeSpan?
    /// The largest majority lease Tm of the pool; not used if the pool configuration, which states it, is on
    /// the statefile.
    package var majorityLease = Timing.standardMajorityLease
    /// The identity; nil for a random one.
    package var generation: PoolGeneration?
    /// Whether content other than zeros may be destroyed.
    package var mayDestroyContent = false
    /// What the caller has found on the device; nil if it has not looked.
    ///
    /// A statefile that has been formatted since then is not overwritten, because a pool may run on it.
    package var inspectedContent: StatefileContent?
    /// Whether the statefile gets room for the pool configuration; the host names are then empty.
    package var hasConfiguration = false
    /// The view that the pool starts from, instead of view 0.
    package var firstView: View?
    /// The largest size of one copy of the pool record, if the device has room.
    package var poolCopyLimit = StatefileGeometry.largestPoolCopyBytes

    package init(hostNames: [String], timing: TimingChoice) {
        self.hostNames = hostNames
        self.timing = timing
    }
}

/// Formats a device or file as a statefile, with blocking calls for tools.
package enum StatefileFormatter {
    /// Formats `device`, which must have exclusive access, and reads the header back.
    ///
    /// The formatter refuses a block device that is in use. It refuses a device that holds data, unless the
    /// plan allows that.
    ///
    /// After an error, the files that the formatter created are removed. An existing device that was already
    /// written to stays marked as unfinished, and no host uses it.
    package static func format<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        _ plan: StatefilePlan,
        on device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> StatefileHeader {
        do throws(HostTableError) {
            if !plan.hasConfiguration { try StatefileHeader.check(plan.hostNames) }
        } catch {
            throw .hostTable(error)
        }
        do throws(StatefileError) {
            return try formatOpened(plan, on: &device, authenticator: &authenticator)
        } catch {
            // A file that another command has formatted belongs to that command, whoever has created it.
            if error != .formattedMeanwhile(path: device.place) { device.removeCreatedFiles() }
            throw error
        }
    }

    private static func formatOpened<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        _ plan: StatefilePlan,
        on device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> StatefileHeader {
        try open(&device, plan)
        if !plan.mayDestroyContent || plan.inspectedContent != nil {
            let content = try device.recognise(until: ToolTimeouts.deadline)
            if let former = plan.inspectedContent, let found = content.generation, found != former.generation
            {
                throw .formattedMeanwhile(path: device.place)
            }
            guard plan.mayDestroyContent || content == .empty else {
                throw .holdsData(path: device.place, content: content)
            }
        }
        let header = try header(of: plan, place: device.place, facts: device.facts)
        try write(header, firstView: plan.firstView, on: &device, authenticator: &authenticator)
        return try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
    }

    private static func write<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        _ header: StatefileHeader,
        firstView: View?,
        on device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) {
        let geometry = header.geometry
        let room = StatefileFormat.bufferBytes(for: geometry)
        var buffer = AlignedBuffer(minimumByteCount: room)
        var staging = AlignedBuffer(minimumByteCount: room)
        try StatefileFormat.forEachWrite(
            header,
            firstView: firstView,
            buffer: &buffer,
            authenticator: &authenticator
        ) { (offset: Int, bytes: Span<UInt8>) throws(StatefileError) in
            staging.withMutableBytes(in: 0..<bytes.count) { copy in
                for index in bytes.indices { copy[index] = bytes[index] }
            }
            if offset == geometry.ballotArea.lowerBound {
                try device.formatBallots(staging, geometry)
            } else {
                let deadline = ToolTimeouts.deadline
                try device.write(staging, byteCount: bytes.count, offsetBytes: offset, until: deadline)
            }
        }
    }

    /// Opens the device, with a specific error for a missing file that was given no size.
    private static func open<Device: StatefileDevice & ~Copyable>(
        _ device: inout Device,
        _ plan: StatefilePlan
    ) throws(StatefileError) {
        do throws(StatefileError) {
            _ = try device.open(until: ToolTimeouts.deadline)
        } catch {
            guard case .cannotOpen(let cause) = error, cause.code == 2 else { throw error }
            throw .noSuchFile(path: device.place, recommendedBytes: try recommendedBytes(for: plan))
        }
    }

    /// The size that a new file for the plan should have.
    package static func recommendedBytes(for plan: StatefilePlan) throws(StatefileError) -> Int {
        do throws(StatefileGeometryError) {
            return try StatefileGeometry.recommendedBytes(
                hostCount: plan.hostNames.count,
                hasConfiguration: plan.hasConfiguration,
                poolCopyLimit: plan.poolCopyLimit
            )
        } catch {
            throw .geometry(error, path: "to be made")
        }
    }

    private static func header(
        of plan: StatefilePlan,
        place: String,
        facts: DeviceFacts
    ) throws(StatefileError) -> StatefileHeader {
        let geometry: StatefileGeometry
        do throws(StatefileGeometryError) {
            let (bytes, rows, block) = (facts.byteCount, plan.hostNames.count, facts.logicalBlockBytes)
            geometry =
                plan.hasConfiguration
                ? try .init(
                    deviceBytes: bytes,
                    hostCount: rows,
                    blockBytes: max(block, 4096),
                    hasConfiguration: true,
                    poolCopyLimit: plan.poolCopyLimit
                )
                : try .init(
                    deviceBytes: bytes,
                    hostCount: rows,
                    smallestBlockBytes: block,
                    poolCopyLimit: plan.poolCopyLimit
                )
        } catch {
            throw .geometry(error, path: place)
        }
        do throws(HostTableError) {
            return try StatefileHeader(
                generation: plan.generation ?? PoolGeneration(KernelRandom.bits128()),
                hostNames: plan.hostNames,
                largestD: plan.largestD ?? Timing(plan.timing).certainlyDead,
                majorityLease: plan.majorityLease,
                timing: plan.timing,
                createdAtUnixSeconds: WallClock.secondsSince1970,
                geometry: geometry
            )
        } catch {
            throw .hostTable(error)
        }
    }
}
