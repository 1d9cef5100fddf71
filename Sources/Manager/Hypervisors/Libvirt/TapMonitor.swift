import LinuxPlatform
import ManagerAPI
import PoolModel

/// Finds the tap devices of guests that have lost their bridge, and attaches them again.
///
/// `ifreload -a`, `nmcli con up` and a restart of networking detach the taps, and libvirt does not notice.
struct TapMonitor: Sendable {
    struct Tap: Sendable {
        let name: String
        let bridge: String
        /// The tap has no VLAN or other port setting, without which it would end up on the wrong network.
        let isPlain: Bool
    }

    /// By UUID.
    private var taps: [String: (state: String, all: [Tap])] = [:]
    /// Taps seen once without a bridge; only a second look counts, because libvirt may be moving them.
    private var suspects: Set<String> = []

    /// Returns, by UUID, a tap that stays without its bridge.
    ///
    /// `note` gets a sentence for each repair.
    mutating func look(_ snapshot: LibvirtSnapshot?, pool: Set<String>, note: (String) -> Void) -> [String:
        Tap]
    {
        let (former, suspected) = (exchange(&taps, with: [:]), exchange(&suspects, with: []))
        var lost: [String: Tap] = [:]
        for (uuid, texts) in snapshot?.texts ?? [:] where pool.contains(uuid) {
            let own =
                former[uuid].flatMap { $0.state == texts.state ? $0.all : nil } ?? Self.taps(in: texts.state)
            taps[uuid] = (texts.state, own)
            for tap in own where Self.isLoose(tap.name) {
                suspects.insert(tap.name)
                guard suspected.contains(tap.name) else { continue }
                guard tap.isPlain, Self.attach(tap) else {
                    lost[uuid] = tap
                    continue
                }
                let name = snapshot?.domain(uuid)?.name ?? uuid
                note("\(tap.name) of '\(name)' had lost the bridge \(tap.bridge), and was attached again")
            }
        }
        return lost
    }

    static func taps(in state: String) -> [Tap] {
        ((try? XMLTree(parsing: state))?["devices"]?.all("interface") ?? []).compactMap { interface in
            guard let bridge = interface["source"]?.attributes["bridge"],
                let name = interface["target"]?.attributes["dev"]
            else { return nil }
            let isPlain = ["vlan", "virtualport", "port"].allSatisfy { interface[$0] == nil }
            return Tap(name: name, bridge: bridge, isPlain: isPlain)
        }
    }

    private static func isLoose(_ name: String) -> Bool {
        !SmallFile.exists("/sys/class/net/\(name)/master") && SmallFile.exists("/sys/class/net/\(name)")
    }

    private static func attach(_ tap: Tap) -> Bool {
        guard SmallFile.exists("/sys/class/net/\(tap.bridge)/bridge"), let ip = HostProbe.program("ip") else {
            return false
        }
        let words = ["link", "set", "dev", tap.name, "master", tap.bridge, "up"]
        _ = try? ProgramRun(ip, words, deadline: BootClock().now() + .seconds(5))
        return !isLoose(tap.name)
    }
}
