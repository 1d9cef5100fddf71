import LinuxPlatform
import ManagerAPI
import PoolModel

/// What this host's inspector knows about the pool's disks at one moment.
struct DiskKnowledge: Sendable {
    var vms: [String: TrackedVM] = [:]
    var register = DiskRegister()
    var pool = PoolDisks()
    let listings = SuccessorSearch.Listings()
}

/// Whether the disks in a definition are the VM's own and current ones.
extension StartChecks {
    /// Each fixed disk that is a file or device of this host.
    private var placedDisks: [(disk: DomainDisk, path: String)] {
        domain.disks.filter { !$0.isRemovable }.compactMap { disk in (try? path(of: disk)).map { (disk, $0) }
        }
    }

    var diskFiles: [DiskFile] { placedDisks.flatMap { DiskFile.all(of: $0.disk, at: $0.path) } }

    /// The files that only this VM writes, by their names in `GuestNeeds.disks`.
    var diskHomes: [String: DiskHomes.File] {
        placedDisks.filter { $0.disk.use == .write }.reduce(into: [:]) { homes, placed in
            homes[placed.disk.identity ?? placed.path] = DiskFile.home(of: placed.path)
        }
    }

    /// Why this host must not open the disks, as a sentence about the host; nil if it may.
    func wrongDisk(_ knowledge: DiskKnowledge) -> String? {
        if let vm = knowledge.vms[domain.uuid], let homes = vm.homes, vm.ownRun == nil {
            for (name, found) in diskHomes.sorted(by: { $0.key < $1.key })
            where homes.files[name]?.admits(found, isHome: vm.isHome) == false {
                return "has another file at \(name) than the one that the VM wrote last; mount the shared"
                    + " storage there, or confirm this file with 'holdfast vm start --force'"
            }
        }
        let clash = knowledge.register.clash(diskFiles, of: domain.uuid) {
            knowledge.pool.ordered.contains($0) ? knowledge.vms[$0]?.name : nil
        }
        return clash.map { "finds that \($0)" }
    }

    /// Why a disk of the definition may be stale; nil if nothing suggests that.
    func doubt(_ knowledge: DiskKnowledge) -> String? {
        let history = knowledge.pool.histories[domain.uuid]
        let written = placedDisks.filter(\.disk.isWritable)
        let rawDisks = knowledge.register.rawDisks
        for (_, path) in written {
            guard let overlay = DiskImages.overlay(of: path, besides: rawDisks, left: history?.left ?? [:])
            else { continue }
            return SuccessorSearch.sentence(overlay: overlay, of: path)
        }
        guard let unwatched = history?.unwatched else { return nil }
        var search = SuccessorSearch(unwatched: unwatched, listings: knowledge.listings)
        search.known = knowledge.register.all + diskFiles
        search.foreign = knowledge.pool.foreign.union(knowledge.register.allPaths)
        for other in knowledge.pool.histories.values {
            search.left.merge(other.left ?? [:], uniquingKeysWith: max)
        }
        search.folders = connection.poolTexts(.active).compactMap {
            (try? XMLTree(parsing: $0))?["target"]?["path"]?.text
        }
        for (disk, path) in written {
            if let doubt = search.doubt(about: path, isQCOW2: disk.format == "qcow2") { return doubt }
        }
        return nil
    }
}
