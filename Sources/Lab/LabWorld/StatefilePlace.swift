/// The address and credentials that one lab host uses for the statefile.
struct StatefilePlace {
    let plan: LabPlan
    /// The host number, from 1.
    let host: Int

    private var paths: HostPaths { LabPaths(root: plan.directory).host("lab\(host)") }
    private var storage: StorageNetwork { StorageNetwork(plan: NetworkPlan(plan)) }

    /// The hosts' CHAP user name.
    static let user = "holdfast"

    /// The name of the iSCSI target.
    static func target(_ plan: LabPlan) -> String { "iqn.2026-01.invalid.holdfast:\(plan.id)" }

    private var initiatorName: String { StatefilePlace.target(plan) + "-lab\(host)" }

    /// The path or URL.
    var address: String {
        switch plan.statefile {
        case .file: return paths.statefile
        case .block: return paths.statefileDevice
        case .ceph: return "rados://rbd/holdfast?conf=\(paths.lab.cephConfiguration)"
        case .iscsi:
            let portals = StorageNetwork.portals.map { storage.portal($0) }.joined(separator: ",")
            return "iscsi://\(StatefilePlace.user)@\(portals)/\(StatefilePlace.target(plan))/1"
        case .nfs:
            // With both ports given, the client needs no portmapper.
            let directory = paths.lab.serverDirectory
            return "nfs://\(storage.portal(1))\(directory)?nfsport=\(StorageServer.nfsPort)"
                + "&mountport=\(StorageServer.mountPort)"
        }
    }

    /// The further settings that the host needs for the statefile.
    var settings: [String: String] {
        switch plan.statefile {
        case .file, .block: ["statefile.late-write-wait": lateWriteWait]
        case .iscsi:
            ["statefile.chap-file": paths.lab.chapSecrets, "statefile.initiator-name": initiatorName]
        case .nfs, .ceph: [:]
        }
    }

    /// How long the daemon must wait for late writes.
    ///
    /// This is zero unless the lab delays writes, because the disk services drop in-flight writes at a reset.
    private var lateWriteWait: String {
        plan.lateWriteMilliseconds == 0 ? "0s" : "\(plan.lateWriteMilliseconds + 500)ms"
    }
}
