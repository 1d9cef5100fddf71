import DaemonAPI
import ManagerAPI

extension GatePassage {
    /// Whether all writes and traffic of these VMs pass this host's gate ([GATE-1]).
    ///
    /// `examine` answers for the paths and servers of their disks, and leaves out what it does not know yet.
    init(
        of vms: [(name: String, needs: GuestNeeds?)],
        volumes: [String: VolumePlace],
        examine: (Set<String>) -> [String: GatePassage]
    ) {
        var (passage, places) = (GatePassage.passes, Set<String>())
        for (name, needs) in vms {
            guard let needs, needs.gateBypass == "" else {
                let part = needs?.gateBypass ?? "a definition that is not examined yet"
                passage = passage.and(.bypasses(GateObstacle(.vmDevice, "'\(name)' has \(part)")))
                continue
            }
            for storage in needs.storages where needs.disks?[storage] != .read {
                places.insert(volumes[storage]?.target ?? storage)
            }
        }
        let found = examine(places)
        let others = places.filter { found[$0] != .passes }.sorted()
        self = others.reduce(passage) { $0.and(found[$1] ?? .unknown) }
    }
}
