/// JSON keys that were renamed.
///
/// CHANGELOG.md has the same table.
///
/// The pool record keeps the former keys on the statefile, so that managers of two versions can share a pool.
package enum FormerKeys {
    /// The former spelling of each present key.
    package static let byPresent = [
        "vms": "machines", "vm": "machine", "vmCount": "machineCount", "isUnknownVM": "isUnknownMachine",
        "startOrders": "claims", "orderID": "intent", "nextOrderID": "nextIntent", "migrationBlocker": "bond",
        "paths": "ways", "noRoute": "noWay", "pingTarget": "witness", "pingTargetAnswers": "witnessAnswers",
    ]
    /// The present spelling of each former key.
    package static let byFormer = Dictionary(uniqueKeysWithValues: byPresent.map { ($1, $0) })

    /// The present spelling of a former key of an object, which may be an element of the list `list`.
    package static func present(for key: String, inList list: @autoclosure () -> String?) -> String? {
        // The planner's witness is a set of hosts, and keeps its name.
        key != "witness" || list() == "networks" ? byFormer[key] : nil
    }
}
