import ArgumentParser
import Config
import Control
import DaemonAPI
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import PoolChange
import PoolModel
import Statefile

struct PoolJoin: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Add this host to a running pool.",
        discussion: """
            The command asks for the token, or reads it from standard input. The token opens the pool \
            configuration on the statefile. Before anything is written, the command \
            checks the token, this host's name, machine-id, boot id and watchdog, and that every member \
            answers on every heartbeat network. The pool stays protected, and nothing restarts. If the command \
            is interrupted, run it again.

            EXAMPLE: holdfast pool join 'nfs://10.0.0.9/ha'
            EXAMPLE: holdfast pool join 'nfs://10.0.0.9/ha' --name lab2 --replace
            """
    )

    @Argument(help: "The pool's statefile (\(StatefileAddress.forms)).", completion: .file())
    var statefile: String

    @Option(
        help: ArgumentHelp(
            "A file with the token from 'holdfast pool create' or 'holdfast pool tokens new'.",
            valueName: "file"
        ),
        completion: .file()
    )
    var tokenFile: String?

    @Option(
        help: "This host's address on each of the pool's networks, in their order. (default: the nearest)"
    )
    var address: [String] = []

    @Flag(help: "Take the place of the dead host that has this name, with its VM settings.")
    var replace = false

    @OptionGroup var host: HostOptions
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var output: Output

    func validate() throws {
        if let shared = host.set.first(where: { ConfigTree.belongsToPool($0.key) }) {
            throw ValidationError("\(shared.key) belongs to the whole pool; use 'holdfast pool set'")
        }
    }

    struct Outcome: Codable {
        var host: String
        var hosts: [String]
        var configurationEpoch: Int
    }

    func run() throws {
        var setup = try HostSetup(host, statefile: statefile)
        let text = try (tokenFile.map(TextFile.read) ?? Confirmation.secret("Token:")).filter {
            !$0.isWhitespace
        }
        let token = try PoolJoin.key(ofToken: text)
        var progress = ProgressBar(output)
        let pool: PoolConfiguration
        do {
            let session = try JoinSession(
                setup.settings.statefile.source,
                token: token,
                maker: String(text.suffix(32)),
                hostKey: setup.key
            )
            if let added = session.ownEntry {
                guard added.name == setup.host.name, added.machine == setup.host.machine else {
                    throw ChangeRefusal(
                        "it has the host key of \(added.name); remove its host.key and join again"
                    )
                }
                _ = try setup.fit(into: session.pool)
            } else {
                let request = try request(setup, session)
                let settings = try setup.fit(into: try session.preview(request))
                try session.tryPaths(settings)
                let lines = ["This host joins \(session.pool.hosts.map(\.name).joined(separator: ", ")):"]
                let proposal = (lines + HostSetup.proposal(settings)).joined(separator: "\n")
                if confirmation.yes, !output.json { print(proposal) }
                let effect =
                    session.isArmed
                    ? "High availability stays on. This host's watchdog will be armed."
                    : "High availability stays off."
                try confirmation.ask(proposal + "\n" + effect)
                try setup.writeKey()
                progress.show(step: "asking the pool", done: 0, of: HostSetup.stepCount)
                try session.ask(request)
            }
            pool = session.pool
        } catch let refusal as ChangeRefusal {
            throw CommandFailure(.refused, "this host has not joined: \(refusal.text)")
        }
        try setup.writeFiles(pool)
        try setup.startServices(&progress)
        let state = try setup.waitUntilReady(enables: false, by: asker.name, &progress)
        let outcome = Outcome(
            host: setup.host.name,
            hosts: pool.hosts.map(\.name),
            configurationEpoch: pool.epoch
        )
        try output.show(outcome) { _ in
            "\(outcome.host) \(state); the pool has \(outcome.hosts.joined(separator: ", "))"
        }
        if !output.json { setup.runCheck() }
    }

    private static func key(ofToken text: String) throws(CommandFailure) -> SealingKey {
        guard !text.isEmpty else {
            throw CommandFailure(
                .usage,
                "the token is empty; nothing was written. Run 'holdfast pool tokens new' on a host of the pool,"
                    + " and give its token at the prompt, on standard input or with --token-file"
            )
        }
        guard let key = SealingKey(token: text) else {
            throw CommandFailure(
                .refused,
                "libcrypto cannot make an X25519 key from the token; nothing was written. The token is not at"
                    + " fault: check that 'openssl genpkey -algorithm X25519' works here, which FIPS mode can forbid"
            )
        }
        return key
    }

    private func request(_ setup: HostSetup, _ session: JoinSession) throws(CommandFailure) -> ChangeRequest {
        let networks = session.pool.settings.networks
        guard address.isEmpty || address.count == networks.count else {
            let names = networks.map(\.name).joined(separator: ", ")
            throw CommandFailure(.usage, "give one --address for each of the pool's networks: \(names)")
        }
        var free = try OwnAddress.all()
        var addresses: [String: String] = [:]
        for (index, network) in networks.enumerated() {
            let others = network.addresses.values.compactMap { NetworkAddress($0) }
            let own =
                address.isEmpty
                ? OwnAddress.nearest(to: others, among: free)
                : try OwnAddress.inside(address[index], among: free)
            guard let own else {
                throw CommandFailure(
                    .refused,
                    "this host has no address near \(others[0]) for the pool's network \(network.name), only"
                        + " \(OwnAddress.list(free)); nothing was written. Add one, or name one with --address"
                )
            }
            addresses[network.name] = "\(own.address)"
            free.removeAll { $0.address == own.address }
        }
        var join = JoinRequest(
            host: setup.host,
            boot: BootID(readingFrom: setup.settings.host.bootIDFile)?.uuid ?? "",
            addresses: addresses,
            token: session.tokenKey,
            replaces: replace
        )
        join.featureLevel = EngineSettings.newestFeatureLevel
        let text = "\(replace ? "replace" : "add") the host \(setup.host.name)"
        var request = ChangeRequest(.join(join), by: asker, text: text)
        // No service of this host runs yet, so the command names its own account.
        request.by = AdminPeer.own.author(for: asker.name)
        return request
    }
}
