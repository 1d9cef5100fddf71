import Config
import Control
import HeartbeatWire
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolModel
import StatefileLayout

/// Watches the power buttons, and tells the kernel where to report a panic ([FAULT-10]).
struct NoticeService {
    private let shared: DaemonSharedState
    private let log: DaemonLog
    private let keys: LiveKeys
    private var buttons = PowerButton.all()
    private var console = Netconsole()
    private var error: String?

    /// Starts its thread, unless this host has neither a button nor netconsole.
    static func start(_ shared: DaemonSharedState, log: DaemonLog, keys: LiveKeys) throws(SystemError) {
        let store = NoticeService(shared: shared, log: log, keys: keys)
        guard !store.buttons.isEmpty || store.console != nil else { return }
        let poller = Handover(try Poller(waker: try Waker()))
        _ = try PlatformThread.start(name: "hf-notice", stackByteCount: 256 << 10) {
            var store = store
            var poller = poller.take()
            for button in store.buttons { try? poller.watch(button.descriptor) }
            while true {
                let pause = store.armConsole()
                poller.wait(until: BootClock().now() + pause)
                store.readButtons(poller)
            }
        }
    }

    private init(shared: DaemonSharedState, log: DaemonLog, keys: LiveKeys) {
        (self.shared, self.log, self.keys) = (shared, log, keys)
    }

    private mutating func readButtons(_ poller: borrowing Poller) {
        for index in buttons.indices.reversed() {
            guard let wasPressed = buttons[index].wasPressed() else {
                poller.unwatch(buttons[index].descriptor)
                buttons.remove(at: index)
                continue
            }
            guard wasPressed, shared.parts?.engineClient.request(.powerButton) == true else { continue }
            shared.endSigns.noteButton(now: BootClock().now())
            log.note(
                .daemonStopping,
                .notice,
                "the power button was pressed: if the power goes within \(Timing.powerButtonNotice), the pool"
                    + " removes this host sooner [FAULT-10]",
                ["REASON": "power-button"]
            )
        }
    }

    /// Follows changes of hosts, addresses and keys, and returns the time until the next look.
    private mutating func armConsole() -> TimeSpan {
        guard console != nil else { return .seconds(3600) }
        guard let parts = shared.parts, let status = parts.engine.status.read() else { return .seconds(1) }
        do throws(SystemError) {
            let targets = try targets(status, shared.settings.endpoints(parts.header.hostNames))
            if try console?.use(targets) == true {
                let sentence = "netconsole will report a panic of this kernel over \(targets.count) paths"
                log.note(.configuration, .info, sentence, ["REASON": "panic-notice"])
            }
            error = nil
            return .seconds(10)
        } catch {
            if self.error != error.description {
                log.note(
                    .configuration,
                    .warning,
                    "netconsole cannot be set up: \(error); the pool notices a panic of this host only after"
                        + " Tn; check that configfs is mounted, and see 'dmesg' for the kernel's reason",
                    ["REASON": "panic-notice"]
                )
            }
            self.error = error.description
            return .seconds(60)
        }
    }

    private func targets(
        _ status: EngineStatus,
        _ networks: [NetworkEndpoint]
    ) throws(SystemError) -> [Netconsole.Target] {
        let ports = try OwnPorts()
        var authenticator = HMACAuthenticator(following: keys)
        var targets: [Netconsole.Target] = []
        for network in networks {
            guard let interface = ports.port(having: network.bind.bytes, zone: network.bind.zone) else {
                continue
            }
            for peer in HostSet(first: HostIndex.limit) {
                guard let address = network.peers[peer] else { continue }
                let run = status.incarnation.nonce
                let port = PanicGate.port(of: run, from: status.own, to: peer, authenticator: &authenticator)
                guard let source = SocketAddress(bytes: network.bind.bytes, port: port) else { continue }
                targets.append(Netconsole.Target(interface: interface, source: source, destination: address))
            }
        }
        return targets
    }
}
