package import LivesetEngine
package import PoolModel

/// Describes an inconsistent statefile and what to do about it, for the log and the status.
package enum DoubtMessage {
    package static func of(_ doubt: StatefileDoubt, names: (HostSet) -> String, timing: Timing) -> String {
        switch doubt {
        case .notKept:
            "for longer than \(timing.storageTimeout) the statefile has not returned what this host wrote"
                + " there, so this host counts its storage as lost; check the array's replication, and run"
                + " 'holdfast statefile check' on every host"
        case .divided(let hosts):
            divided(names(hosts))
        case .wentBack(let found, let expected):
            "the statefile went back to an older state: this host found its record \(found) after it had"
                + " already read back \(expected). A snapshot was restored, or a replica fell back. The pool"
                + " writes its newest state again and decides nothing for \(timing.storageTimeout); do not"
                + " restore a statefile while daemons run, and check the array's replication"
        case .otherWriter(let incarnation):
            "another host writes to the statefile under this host's name"
                + " (incarnation \(incarnation.number), boot \(incarnation.boot)):"
                + " a cloned disk or a copied configuration? Stop holdfastd there, and give that host a name of its own"
        }
    }

    /// Describes that the named hosts use another copy of the statefile.
    package static func divided(_ names: String) -> String {
        "this host does not read and write the same statefile as \(names), although both reach one: a replica"
            + " fell back, or a path leads to a copy. Unless most of the pool is on this host's side, it"
            + " counts its storage as lost and decides nothing. Compare the statefile's path and device on"
            + " these hosts, and point all hosts at the same copy"
    }
}
