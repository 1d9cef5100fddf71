package import ByteFormat
package import PoolModel
package import StatefileLayout

/// A device for any of the transports.
///
/// The initialisers set exactly one of the four properties, and each method forwards to it. An enum would
/// not work, because its noncopyable payload cannot be mutated in place.
package struct TransportDevice: StatefileDevice, ~Copyable {
    private var block: BlockDevice?
    private var iscsi: ISCSIDevice?
    private var nfs: NFSDevice?
    private var rados: RADOSDevice?

    /// A file or block device of the kernel.
    package init(_ device: consuming BlockDevice) { block = consume device }
    /// A logical unit.
    package init(_ device: consuming ISCSIDevice) { iscsi = consume device }
    /// A directory on a server.
    package init(_ device: consuming NFSDevice) { nfs = consume device }
    /// Objects in a Ceph pool.
    package init(_ device: consuming RADOSDevice) { rados = consume device }

    /// Queries the device that is set.
    private borrowing func ask<Answer>(
        block question: (borrowing BlockDevice) -> Answer,
        iscsi other: (borrowing ISCSIDevice) -> Answer,
        nfs third: (borrowing NFSDevice) -> Answer,
        rados fourth: (borrowing RADOSDevice) -> Answer
    ) -> Answer {
        switch block {
        case .some(let device): return question(device)
        case nil: break
        }
        switch iscsi {
        case .some(let device): return other(device)
        case nil: break
        }
        switch nfs {
        case .some(let device): return third(device)
        case nil: break
        }
        switch rados {
        case .some(let device): return fourth(device)
        case nil: preconditionFailure("a device is of one transport")
        }
    }

    package var place: String {
        ask(block: { $0.place }, iscsi: { $0.place }, nfs: { $0.place }, rados: { $0.place })
    }
    package var facts: DeviceFacts {
        ask(block: { $0.facts }, iscsi: { $0.facts }, nfs: { $0.facts }, rados: { $0.facts })
    }
    package var paths: [PathFigures] {
        ask(block: { $0.paths }, iscsi: { $0.paths }, nfs: { $0.paths }, rados: { $0.paths })
    }
    package var lateWrites: LateWrites {
        ask(
            block: { $0.lateWrites },
            iscsi: { $0.lateWrites },
            nfs: { $0.lateWrites },
            rados: { $0.lateWrites }
        )
    }
    package var endsFormerSession: Bool {
        ask(
            block: { $0.endsFormerSession },
            iscsi: { $0.endsFormerSession },
            nfs: { $0.endsFormerSession },
            rados: { $0.endsFormerSession }
        )
    }
    package var pathOfFormerWrites: String? {
        ask(
            block: { $0.pathOfFormerWrites },
            iscsi: { $0.pathOfFormerWrites },
            nfs: { $0.pathOfFormerWrites },
            rados: { $0.pathOfFormerWrites }
        )
    }

    package mutating func open(until deadline: MonotonicInstant) throws(StatefileError) -> Bool {
        if let isNew = try block?.open(until: deadline) { return isNew }
        if let isNew = try iscsi?.open(until: deadline) { return isNew }
        if let isNew = try rados?.open(until: deadline) { return isNew }
        return try nfs?.open(until: deadline) ?? false
    }

    package mutating func resetTakeover() {
        block?.resetTakeover()
        iscsi?.resetTakeover()
        rados?.resetTakeover()
        nfs?.resetTakeover()
    }

    package mutating func close() {
        block?.close()
        iscsi?.close()
        rados?.close()
        nfs?.close()
    }

    package mutating func read(
        offsetBytes: Int,
        byteCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        try block?.read(offsetBytes: offsetBytes, byteCount: byteCount, into: &buffer, until: deadline)
        try iscsi?.read(offsetBytes: offsetBytes, byteCount: byteCount, into: &buffer, until: deadline)
        try rados?.read(offsetBytes: offsetBytes, byteCount: byteCount, into: &buffer, until: deadline)
        try nfs?.read(offsetBytes: offsetBytes, byteCount: byteCount, into: &buffer, until: deadline)
    }

    package mutating func write(
        _ buffer: borrowing AlignedBuffer,
        byteCount: Int,
        offsetBytes: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        try block?.write(buffer, byteCount: byteCount, offsetBytes: offsetBytes, until: deadline)
        try iscsi?.write(buffer, byteCount: byteCount, offsetBytes: offsetBytes, until: deadline)
        try rados?.write(buffer, byteCount: byteCount, offsetBytes: offsetBytes, until: deadline)
        try nfs?.write(buffer, byteCount: byteCount, offsetBytes: offsetBytes, until: deadline)
    }

    package mutating func readBallots(
        _ geometry: StatefileGeometry,
        rowCount: Int,
        into buffer: inout AlignedBuffer,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        try block?.readBallots(geometry, rowCount: rowCount, into: &buffer, until: deadline)
        try iscsi?.readBallots(geometry, rowCount: rowCount, into: &buffer, until: deadline)
        try rados?.readBallots(geometry, rowCount: rowCount, into: &buffer, until: deadline)
        try nfs?.readBallots(geometry, rowCount: rowCount, into: &buffer, until: deadline)
    }

    package mutating func writeBallot(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry,
        owner: HostIndex,
        subBlock: Int,
        until deadline: MonotonicInstant
    ) throws(StatefileError) {
        try block?.writeBallot(buffer, geometry, owner: owner, subBlock: subBlock, until: deadline)
        try iscsi?.writeBallot(buffer, geometry, owner: owner, subBlock: subBlock, until: deadline)
        try rados?.writeBallot(buffer, geometry, owner: owner, subBlock: subBlock, until: deadline)
        try nfs?.writeBallot(buffer, geometry, owner: owner, subBlock: subBlock, until: deadline)
    }

    package mutating func formatBallots(
        _ buffer: borrowing AlignedBuffer,
        _ geometry: StatefileGeometry
    ) throws(StatefileError) {
        try block?.formatBallots(buffer, geometry)
        try iscsi?.formatBallots(buffer, geometry)
        try rados?.formatBallots(buffer, geometry)
        try nfs?.formatBallots(buffer, geometry)
    }

    package mutating func removeCreatedFiles() {
        block?.removeCreatedFiles()
        iscsi?.removeCreatedFiles()
        rados?.removeCreatedFiles()
        nfs?.removeCreatedFiles()
    }

    package mutating func settle(until deadline: MonotonicInstant) {
        block?.settle(until: deadline)
        iscsi?.settle(until: deadline)
        rados?.settle(until: deadline)
        nfs?.settle(until: deadline)
    }

    package mutating func proveWriting(until deadline: MonotonicInstant) throws(StatefileError) {
        try block?.proveWriting(until: deadline)
        try iscsi?.proveWriting(until: deadline)
        try rados?.proveWriting(until: deadline)
        try nfs?.proveWriting(until: deadline)
    }
}
