/// Where one host of a lab finds the statefile, and with what it is let in.
struct StatefilePlace {
    let plan: LabPlan
    /// From 1.
    let host: Int
    /// Where the host finds the CHAP secrets; nil for the lab's own file.
    var secretsOnHost: String?

    private var secrets: String { secretsOnHost ?? paths.lab.chapSecrets }
    private var paths: HostPaths { LabPaths(root: plan.directory).host("lab\(host)") }
    private var storage: StorageNetwork { StorageNetwork(plan: NetworkPlan(plan)) }

    /// The user as whom the hosts log in to the target.
    static let user = "holdfast"

    /// The name of the iSCSI target.
    static func target(_ plan: LabPlan) -> String { "iqn.2026-01.invalid.holdfast:\(plan.id)" }

    private var initiatorName: String { StatefilePlace.target(plan) + "-lab\(host)" }

    /// The path or URL.
    var address: String {
        switch plan.statefile {
        case .file: return paths.statefile
        case .block: return paths.statefileDevice
        case .iscsi:
            let portals = StorageNetwork.portals.map { storage.portal($0) }.joined(separator: ",")
            return "iscsi://\(StatefilePlace.user)@\(portals)/\(StatefilePlace.target(plan))/1"
        case .nfs:
            // With both ports no portmapper is asked.
            let folder = paths.lab.serverFolder
            return "nfs://\(storage.portal(1))\(folder)?nfsport=\(StorageServer.nfsPort)"
                + "&mountport=\(StorageServer.mountPort)"
        }
    }

    /// What stands in the configuration's `[statefile]`.
    var settings: String {
        switch plan.statefile {
        case .file, .block: "path = \"\(address)\"\nlate-write-wait = \"\(lateWriteWait)\""
        case .iscsi:
            "url = \"\(address)\"\nchap-file = \"\(secrets)\"\ninitiator-name = \"\(initiatorName)\""
        case .nfs: "url = \"\(address)\""
        }
    }

    /// Further options of `holdfast statefile`.
    var options: [String] {
        switch plan.statefile {
        case .file, .block, .nfs: []
        case .iscsi: ["--chap-file", secrets, "--initiator-name", initiatorName]
        }
    }

    /// The disk services hold nothing back over a reset, so there is nothing to wait for; where the lab lets
    /// writes land late, the daemon is told for how long.
    private var lateWriteWait: String {
        plan.lateWriteMilliseconds == 0 ? "0s" : "\(plan.lateWriteMilliseconds + 500)ms"
    }
}
