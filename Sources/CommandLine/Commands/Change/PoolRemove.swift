import ArgumentParser
import Config
import DaemonAPI
import ManagerAPI
import PoolChange
import PoolModel

struct PoolRemove: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a host from the pool for good; run it on another host.",
        discussion: """
            A member is first put into maintenance, so its VMs migrate away. A dead host is removed once it is \
            fenced. The command first says how the protection changes. If you no longer trust the host, \
            run 'holdfast pool key \
            rotate' afterwards.

            EXAMPLE: holdfast pool remove lab3
            """
    )

    @Argument(help: "The host.")
    var host: String

    @OptionGroup var changing: PoolChanging

    func run() throws {
        _ = try changing.report().configuration.knownHost(host)
        let status = try changing.connection.ask(.daemon, StatusCommand())
        guard status.host != host else {
            throw CommandFailure(.usage, "a host cannot remove itself; run this on another host of the pool")
        }
        let isMember = status.poolState == .active && status.members.contains(host)
        // Refuse a non-member that runs a VM: no master empties it, so the VM would run outside the pool.
        if !isMember,
            let list = try? changing.connection.ask(.manager, VMListCommand()),
            let vm = list.vms.first(where: { $0.host == host && $0.state == .running })
        {
            throw CommandFailure(
                .refused,
                "'\(vm.name)' runs on \(host), and the pool would start it a second time;"
                    + " migrate or release it first"
            )
        }
        let mirrors = ((try? changing.connection.ask(.manager, VMListCommand()))?.mirrors ?? []).filter {
            $0.isUsed && $0.copies.map(\.host).contains(host)
        }
        if let mirror = mirrors.first(where: { $0.state != .degraded }) {
            throw CommandFailure(
                .refused,
                "\(host) has a copy of a disk of '\(mirror.vm)'; move that first, with 'holdfast vm move-disk'"
            )
        }
        let emptying = isMember ? "The VMs of \(host) migrate to other hosts, and it leaves. Then it" : host
        let fall = changing.connection.forecast(without: host).map { " Afterwards \($0)." }
        try changing.announce(
            "\(emptying) is removed from the pool for good. No daemon restarts.\(fall ?? "")"
                + Set(mirrors.map(\.vm)).sorted().map {
                    " '\($0)' loses its copy on \(host), and starts again only after 'holdfast mirror choose \($0)'."
                }.joined()
        )
        if isMember {
            let connection = changing.connection
            let emptying = MaintenanceRequest(host: try connection.host(host).row, isOn: true)
            try connection.submit(emptying, by: changing.asker.name, wait: 15).requireAnswer()
            let advice = "\(host) has not left yet, and is not removed; see 'holdfast why \(host)'"
            try connection.showProgress(emptying, for: .seconds(3600), changing.output, advice: advice)
        }
        try changing.finish(.remove(host: host), "remove the host \(host)")
        if !changing.output.json {
            print(
                "on \(host), remove the package, or run: systemctl disable --now holdfastd holdfast-manager"
            )
        }
    }
}

extension PoolConfiguration {
    func knownHost(_ name: String) throws(CommandFailure) -> PoolHost {
        if let host = host(named: name) { return host }
        let names = hosts.map(\.name).joined(separator: ", ")
        throw CommandFailure(.missing, "there is no host '\(name)' in the pool, which has: \(names)")
    }
}
