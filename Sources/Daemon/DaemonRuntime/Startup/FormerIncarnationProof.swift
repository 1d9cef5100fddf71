import Config
import Control
import DaemonAPI
import LinuxPlatform
import LivesetEngine
import PoolModel

/// What the host's incarnation file says of its former incarnation, as it was read.
struct FormerIncarnation {
    /// Nil if there is no file; it is then unknown whether a member armed the watchdog in this boot
    /// ([INC-2]).
    let found: (record: PersistedIncarnation, binding: IncarnationBinding?)?
    let isReadable: Bool

    /// Reads the file in the state directory, and logs any error.
    init(reading directory: String, _ log: DaemonLog) {
        var found: (record: PersistedIncarnation, binding: IncarnationBinding?)?
        var isReadable = true
        do throws(OwnFileError) {
            found = try IncarnationFile(directory: directory).readBound()
        } catch {
            log.write(.configuration, .error, "\(error)", ["REASON": "state-directory"])
            isReadable = false
        }
        self.found = found
        self.isReadable = isReadable
    }

    /// Whether this boot may hold an incarnation number that this run resumes.
    func resumes(in boot: BootID) -> Bool {
        found.map { $0.record.boot == boot && $0.record.mark == .held } ?? !isReadable
    }
}

/// What this host's incarnation file proves, once it is compared with the host, the machine and the pool
/// ([INC-2]).
///
/// A state directory can be lost, restored from a backup, or copied with a disk. Another host's record proves
/// nothing.
struct FormerIncarnationProof: Equatable, Sendable {
    /// The record, if it belongs to this host.
    var record: PersistedIncarnation?
    /// False if the record is unreadable or belongs to another host; nothing is known then.
    var isReadable = true
    /// The record was written on this very machine for this pool.
    var isOfThisMachine = false
    /// This boot held a number under another host name.
    var wasHeldElsewhere = false

    /// Nothing could be read.
    static let unreadable = FormerIncarnationProof(record: nil, isReadable: false)

    /// Compares `found`, the content of the incarnation file, with `present`.
    static func of(
        _ found: (record: PersistedIncarnation, binding: IncarnationBinding?)?,
        present: IncarnationBinding,
        boot: BootID
    ) -> FormerIncarnationProof {
        guard let found else { return FormerIncarnationProof() }
        guard let binding = found.binding, binding.host == present.host else {
            var proof = FormerIncarnationProof.unreadable
            proof.wasHeldElsewhere = found.record.boot == boot && found.record.mark == .held
            return proof
        }
        return FormerIncarnationProof(
            record: found.record,
            isOfThisMachine: binding.pool == present.pool && binding.hardware != nil
                && binding.hardware == present.hardware
        )
    }
}

/// Distinguishes this machine from others.
enum MachineIdentity {
    /// The address and machine-id hash that this host writes to its slot.
    static func origin(_ settings: DaemonSettings) -> SlotOrigin {
        let address = settings.heartbeat.networks.first.flatMap { SocketAddress($0.bind) }
        return SlotOrigin(address: address?.mapped ?? 0, machine: settings.host.machine)
    }
}
