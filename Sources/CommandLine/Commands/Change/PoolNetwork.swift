import ArgumentParser
import Config
import PoolChange

struct PoolNetwork: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "network",
        abstract: "Change the heartbeat networks while the pool runs.",
        subcommands: [Add.self, Drop.self, PoolAddress.self]
    )

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Add a heartbeat network; the members first prove that they reach each other over it.",
            discussion: "EXAMPLE: holdfast pool network add backup lab1=10.1.0.1 lab2=10.1.0.2 lab3=10.1.0.3"
        )

        @Argument(help: "The network's name.")
        var name: String

        @Argument(help: ArgumentHelp("The address of every host.", valueName: "host=address"))
        var addresses: [Assignment]

        @Option(
            help: ArgumentHelp("An address that answers pings while the network works.", valueName: "address")
        )
        var pingTarget: String?

        @OptionGroup var changing: PoolChanging

        func run() throws {
            let pool = try changing.report().configuration
            var settings = pool.settings
            let list = Dictionary(addresses.map { ($0.key, $0.value) }) { $1 }
            settings.networks.append(
                PoolSettings.Network(name: name, pingTarget: pingTarget, addresses: list)
            )
            try changing.change(pool, to: settings.setting([]))
        }
    }

    struct Drop: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Stop using a heartbeat network; the members first prove that the others work.",
            discussion: "EXAMPLE: holdfast pool network drop backup"
        )

        @Argument(help: "The network's name.")
        var name: String

        @OptionGroup var changing: PoolChanging

        func run() throws {
            let pool = try changing.report().configuration
            var settings = pool.settings
            settings.networks.remove(at: try settings.index(ofNetwork: name))
            try changing.change(pool, to: settings.setting([]))
        }
    }
}

struct PoolAddress: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "address",
        abstract: "Change a host's heartbeat address while the pool runs.",
        discussion: """
            Give the host its new address first, beside the old one. The members prove that they reach it, and \
            then all switch. Remove the old address afterwards.

            EXAMPLE: holdfast pool network address lab2 10.0.0.12
            """
    )

    @Argument(help: "The host.")
    var host: String

    @Argument(help: "Its new address.")
    var address: String

    @Option(help: "The network's name; it is needed if the pool has several.")
    var network: String?

    @OptionGroup var changing: PoolChanging

    func run() throws {
        let pool = try changing.report().configuration
        var settings = pool.settings
        _ = try pool.knownHost(host)
        settings.networks[try settings.index(ofNetwork: network)].addresses[host] = address
        try changing.change(pool, to: settings.setting([]))
    }
}

extension PoolSettings {
    /// The position of the network with this name, or of the only one.
    fileprivate func index(ofNetwork name: String?) throws(CommandFailure) -> Int {
        if let index = networks.firstIndex(where: { $0.name == name || name == nil && networks.count == 1 }) {
            return index
        }
        let problem = name.map { "there is no network '\($0)'" } ?? "name the network with --network"
        throw CommandFailure(
            .missing,
            "\(problem); the pool has \(networks.map(\.name).joined(separator: ", "))"
        )
    }
}
