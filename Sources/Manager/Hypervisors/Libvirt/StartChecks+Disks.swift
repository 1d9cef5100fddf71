import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// What this host's inspector knows about the pool's disks at one moment.
struct DiskKnowledge: Sendable {
    var vms: [String: TrackedVM] = [:]
    var register = DiskRegister()
    var pool = PoolDisks()
    let listings = SuccessorSearch.Listings()
    /// Set for a check that only predicts a start, and may be some seconds behind.
    var overlays: OverlayIndex?

    /// The names of the disks that cannot have newer data of this VM, if they have this status.
    ///
    /// They belong to other guests, or the VM has left them and nobody has written them since.
    func explainedDisks(for uuid: String, like status: FileStatus) -> Set<String> {
        let left = vms.values.flatMap { vm in
            (vm.trail?.left ?? []).map(\.disk).filter { name in
                vm.uuid != uuid
                    || status.kind == .regular
                        && vm.trail?.hasLeft(name, modified: status.modifiedSeconds) == true
            }
        }
        return pool.foreign.union(left).union(register.paths.values.joined().filter(\.isRaw).map(\.path))
    }
}

/// Whether the disks in a definition are the VM's own and current ones.
extension StartChecks {
    var placed: PlacedDisks { PlacedDisks(domain) { try? path(of: $0) } }

    /// Why this host must not open the disks; nil if it may.
    ///
    /// Outside a start, the files of a VM that runs here are its disks by definition.
    func wrongDisk(_ knowledge: DiskKnowledge, isStart: Bool = false) -> HostObstacle? {
        let placed = placed
        if isStart || knowledge.vms[domain.uuid]?.ownRun == nil, let mismatch = placed.mismatch(knowledge) {
            return mismatch
        }
        let clash = knowledge.register.clash(placed.files, of: domain.uuid) {
            knowledge.pool.ordered.contains($0) ? knowledge.vms[$0]?.name : nil
        }
        return clash.map { .diskConflict(cause: $0) }
            ?? placed.untrustedPath(or: domain.storages + domain.firmware + domain.sharedData)
    }

    /// Why a disk of the definition may be stale; nil if nothing suggests that.
    func hold(_ knowledge: DiskKnowledge) -> Hold? {
        let placed = placed
        if let overlay = placed.overlay(knowledge) { return overlay }
        // Skip the slow search in a forecast if the VM is wanted on; its start searches anyway.
        guard let unwatched = knowledge.pool.unwatched[domain.uuid],
            knowledge.overlays == nil || knowledge.vms[domain.uuid]?.isDesiredOn != true
        else { return nil }
        var search = SuccessorSearch(unwatched: unwatched, listings: knowledge.listings)
        search.known = knowledge.register.all + placed.files
        func isExplained(_ path: String, _ status: FileStatus) -> Bool {
            let names = knowledge.explainedDisks(for: domain.uuid, like: status)
            return placed.isDisk(path, among: names.union(knowledge.register.allPaths))
        }
        search.directories = connection.poolTexts(.active).compactMap {
            (try? XMLTree(parsing: $0))?["target"]?["path"]?.text
        }
        for (disk, name, path) in placed.all where disk.isWritable {
            if let hold = search.hold(on: name, images: disk.images(at: path), except: isExplained) {
                return hold
            }
        }
        return nil
    }
}
