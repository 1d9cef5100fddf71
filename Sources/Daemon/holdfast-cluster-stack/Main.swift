import ClusterStack
import Dom0
import Glibc
import LinuxPlatform

/// The scripts of XAPI's cluster-stack interface, as one program that acts by its name.
///
/// XAPI starts it every few seconds, so it uses neither Foundation nor an argument parser.
@main
enum HoldfastClusterStack {
    static func main() {
        var words = CommandLine.arguments[...]
        var name = String(words.popFirst()?.split(separator: "/").last ?? "")
        if name == "holdfast-cluster-stack" { name = words.popFirst() ?? "" }
        let reply = run(name, Array(words))
        if reply.code != .success {
            if !reply.text.isEmpty {
                StandardError.write("\(name.isEmpty ? "" : name + ": ")\(reply.text)\n")
            }
            exit(Int32(reply.code.rawValue))
        }
        do throws(SystemError) {
            try SmallFile.writeAll(Array(reply.text.utf8), to: STDOUT_FILENO, path: "standard output")
        } catch {
            StandardError.write("\(name): \(error)\n")
            exit(Int32(StackCode.systemError.rawValue))
        }
    }

    private static func run(_ name: String, _ words: [String]) -> StackReply {
        if name == "--help" || words == ["--help"] { return StackReply(.success, usage + "\n") }
        guard OwnProcess.user == 0 else { return StackReply(.invalidEnvironment, "only root may run this") }
        var (words, scripts) = (words, Scripts())
        if let index = words.dropLast().firstIndex(of: "-C") {
            scripts.configuration = words[index + 1]
            words.removeSubrange(index...index + 1)
        }
        switch (StackScript(rawValue: name), words) {
        case (.queryLiveset, []): return DaemonCall.ask(.query) ?? Scripts.absent
        case (.proposeMaster, []): return DaemonCall.ask(.propose) ?? Scripts.absent
        case (.disarmFencing, []):
            defer { ProtectionMark.record(isPoolDisabled: true) }
            return DaemonCall.ask(.disarm) ?? Scripts.absent
        case (.stopDaemon, []): return DaemonCall.ask(.stop) ?? StackReply(.success)
        case (.startDaemon, []): return scripts.start()
        case (.setPoolState, ["init"]): return scripts.run(.format)
        case (.setPoolState, ["active"]): return DaemonCall.ask(.join) ?? Scripts.absent
        case (.setPoolState, ["invalid"]): return scripts.invalidate()
        case (.setExcluded, []):
            defer { ProtectionMark.record(isPoolDisabled: false) }
            return scripts.run(.exclude)
        case (.clearExcluded, []): return scripts.clear()
        case (.setHostWeight, _) where words.count == 2: return Scripts.setWeight(words[1], of: words[0])
        case (.dumpStatefile, []): return scripts.dump()
        case (nil, []) where name == "restart": return Scripts.restart()
        case (nil, []) where name == "supervise": return DaemonSupervisor.run()
        default: return StackReply(.invalidParameter, usage)
        }
    }

    private static let usage = """
        usage: holdfast-cluster-stack SCRIPT, or a link that is named like the script
          ha_set_pool_state init|active|invalid   format the statefile, wait for the pool, or disable it
          ha_start_daemon, ha_stop_daemon         join the liveset; stop a disarmed daemon
          ha_query_liveset                        print the liveset as XML
          ha_propose_master                       claim the master lock, and print TRUE or FALSE
          ha_disarm_fencing                       stop this host's watchdog
          ha_set_excluded                         tell the pool that this host runs no VM and has left
          ha_clear_excluded                       let this host join although it failed repeatedly
          ha_set_host_weight CLASS WEIGHT         add 0 to 65535 to this host's weight, until it reboots
          dumpstatefile                           print the statefile as JSON
          restart                                 restart the daemon gracefully, after an upgrade
        -C FILE names another configuration than \(Dom0.configuration). A running daemon keeps its own.
        XAPI calls the first seven. xcp-ng.md explains the exit codes.
        """
}
