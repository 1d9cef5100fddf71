import LinuxPlatform
package import LivesetEngine
import PoolModel

/// Explains why a host cannot join and what to do next, for the log and the status.
package enum JoinMessage {
    /// The sentence of [JOIN-2], word for word.
    package static let noStatefile =
        "The host could not join the liveset because the HA daemon could not access the heartbeat disk."

    /// Who else runs under this host's name, and what to do.
    package static func otherIncarnation(_ other: OtherIncarnation) -> String {
        let address = SocketAddress(mapped: other.origin.address)?.host ?? "unknown"
        return
            "The host does not join: another host runs under its name. That host's address is \(address), its"
            + " boot id \(other.incarnation.boot.uuid). Was this host's disk or configuration copied?"
            + " Give each host a name of its own in holdfast.toml. If the other host is an old copy of this one,"
            + " switch the copy off [INC-2]."
    }

    /// The sentence for `obstacle`, which is about the hosts `names` (`none` when about nobody).
    package static func of(_ obstacle: JoinObstacle, names: String, isUnderXAPI: Bool = false) -> String {
        switch obstacle {
        case .noStatefile:
            names == "none"
                ? (isUnderXAPI ? noStatefile : "The host has not read the statefile yet.")
                : "The host could not join the pool because it reads and writes another copy of the statefile than:"
                    + " \(names); compare the statefile's path and device on these hosts."
        case .lateWriteWait:
            "The host waits before it joins: writes from before its daemon started may still reach the statefile"
                + " [VIEW-3]."
        case .notHeard:
            "The host could not join the pool because it does not hear, or is not heard by: \(names);"
                + " check the"
                + " heartbeat networks, the peers' addresses and the pool key on both sides."
        case .waitingForHosts:
            "The host waits for the pool to be enabled. Every configured host must join first; missing: \(names)."
        case .notCertified:
            "The host cannot form the pool: these former members may still run:"
                + " \(names). If they run, wait until they admit this host. If they are off,"
                + " start them, or confirm that they are off with 'holdfast host confirm-dead NAME'."
        case .quarantined:
            "The host stays out by itself, with fencing disarmed, because it was removed or fenced itself too"
                + " often in a row; find the cause, then run 'holdfast host clear-quarantine'."
        case .poolDisabled:
            "The pool is disabled; run '\(isUnderXAPI ? "xe pool-ha-enable" : "holdfast pool ha-enable")'"
                + " when every host is back."
        case .olderVersion:
            "The host cannot join: its version of Holdfast is too old for the pool's protocol. Upgrade it to"
                + " the version of the other hosts ('holdfast --version')."
        case .earlierIncarnation:
            "The host waits before it joins: VMs from before its restart may still run, or another host may have its"
                + " name [INC-2]. The wait takes a failover's time, plus timing.majority-lease while most hosts are"
                + " silent. If it takes longer, and you know that no such host runs,"
                + " run 'holdfast host confirm-dead' with this host's own name, on this host."
        case .otherIncarnation:
            "The host does not join: another host runs under its name [INC-2]. Give each host a name of its own"
                + " in holdfast.toml."
        case .guestsFromBefore:
            "The host cannot join while it still runs VMs that were started earlier: the pool may count them"
                + " as lost and start them elsewhere. Stop them, or move them to another host; this host then joins"
                + " by itself."
        case .watchdog:
            "The host could not join the pool because its watchdog could not be opened; it runs no"
                + " protected VM until the watchdog works. Check the watchdog's device and driver."
        }
    }
}
