import LinuxPlatform
import ManagerAPI

/// Finds the long jobs during which libvirt migrates no domain.
///
/// No event announces them, but libvirt notes each in its status file of the domain.
struct DomainJobs: Sendable {
    private let directory: String?
    /// By UUID.
    private var known: [String: (modified: Int64?, job: GuestJob?)] = [:]

    init(directory: String?) { self.directory = directory }

    /// The jobs of these running domains, by UUID.
    mutating func read(_ domains: [LibvirtDomain]) -> [String: GuestJob] {
        guard let directory else { return [:] }
        let former = exchange(&known, with: [:])
        for domain in domains {
            let path = "\(directory)/\(domain.name).xml"
            let modified = try? FileStatus.of(path).modified
            if let old = former[domain.uuid], old.modified == modified {
                known[domain.uuid] = old
                continue
            }
            let bytes = (try? SmallFile.read(path, limit: 1 << 20)) ?? []
            let status = try? XMLTree(parsing: String(decoding: bytes, as: UTF8.self))
            let job = status?["backups"] == nil ? status?["job"]?.attributes["async"] : "backup"
            known[domain.uuid] = (modified, job.flatMap(GuestJob.init))
        }
        return known.compactMapValues(\.job)
    }
}
