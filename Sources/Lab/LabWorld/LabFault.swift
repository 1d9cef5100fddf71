/// A fault or repair that can be applied to the hosts of a lab.
///
/// Hosts count from 1.
package enum LabFault: Codable, Equatable, Sendable {
    /// The plug is pulled; the hosts stay off.
    case powerOff(hosts: [Int])
    /// The plug of one host is pulled, and that stalls the storage of the others for a while.
    case stallingDeath(host: Int, stalls: [LabStall])
    /// Power is restored and the hosts boot.
    case powerOn(hosts: [Int])
    /// The reset button is pressed and the hosts reboot.
    case reset(hosts: [Int])
    /// The storage cable is out (requests hang), or the path fails with EIO.
    case cutStorage(hosts: [Int], failing: Bool)
    /// Every request takes longer; with jitter they overtake each other.
    case slowStorage(hosts: [Int], milliseconds: Int, jitterMilliseconds: Int)
    /// The storage is repaired.
    ///
    /// Hung requests complete, in order or shuffled.
    case restoreStorage(hosts: [Int], shuffled: Bool)
    /// A network cable is out: the hosts see no carrier.
    case cutNetwork(hosts: [Int], link: LabLink)
    /// A port drops all traffic while its link stays up.
    case silenceNetwork(hosts: [Int], link: LabLink)
    /// All network faults that concern these hosts are repaired.
    case restoreNetwork(hosts: [Int])
    /// Random frames are dropped in both directions.
    case loseFrames(hosts: [Int], link: LabLink, percent: Int)
    /// All traffic from one host to the other is dropped.
    case cutOneWay(from: Int, to: Int)
    /// Every process of the hosts is frozen.
    case freeze(hosts: [Int])
    /// The hosts sleep: their processes and their watchdogs pause.
    case suspend(hosts: [Int])
    /// Frozen or suspended hosts resume.
    case thaw(hosts: [Int])
    /// One program is killed, and the host's first process restarts it.
    case kill(hosts: [Int], program: String)
    /// One program is paused for the given time.
    case stop(hosts: [Int], program: String, milliseconds: Int)
    /// Another host boots under the name of each of these, from a copy of its disk.
    case clone(hosts: [Int], LabClone)
    /// The clones are switched off.
    case endClone(hosts: [Int])
    /// The state directory is lost, and the daemon or the whole host restarts.
    case loseState(hosts: [Int], withReset: Bool)
    /// The hosts' boot clocks drift at this rate: positive is fast, negative is slow and 0 is exact.
    case driftClock(hosts: [Int], partsPerMillion: Int)
    /// Adds a fault to the statefile's server.
    case breakServer(ServerFault)
    /// Repairs one server fault, or all of them if nil.
    case repairServer(ServerFault?)
    /// Repairs everything except clock drift, and powers on every host.
    case heal

    /// The description for logs.
    package var message: String {
        func names(_ hosts: [Int]) -> String { hosts.map { "lab\($0)" }.joined(separator: ", ") }
        return switch self {
        case .powerOff(let hosts): "power plug of \(names(hosts)) pulled"
        case .stallingDeath(let host, let stalls):
            "power plug of lab\(host) pulled, which stalls the storage of "
                + stalls.map(\.message).joined(separator: ", ")
        case .powerOn(let hosts): "power of \(names(hosts)) restored"
        case .reset(let hosts): "reset button of \(names(hosts)) pressed"
        case .cutStorage(let hosts, let failing):
            failing
                ? "storage of \(names(hosts)) fails with errors" : "storage cable of \(names(hosts)) pulled"
        case .slowStorage(let hosts, let milliseconds, let jitter):
            "storage of \(names(hosts)) takes \(milliseconds) to \(milliseconds + jitter) ms longer"
        case .restoreStorage(let hosts, let shuffled):
            "storage cable of \(names(hosts)) plugged in" + (shuffled ? ", hung requests reordered" : "")
        case .cutNetwork(let hosts, let link): "network cable (\(link.rawValue)) of \(names(hosts)) pulled"
        case .silenceNetwork(let hosts, let link):
            "switch port (\(link.rawValue)) of \(names(hosts)) drops all traffic, its link stays up"
        case .restoreNetwork(let hosts): "network of \(names(hosts)) plugged in"
        case .loseFrames(let hosts, let link, let percent):
            "network (\(link.rawValue)) of \(names(hosts)) loses \(percent) % of all frames each way"
        case .cutOneWay(let from, let to): "all traffic is dropped from lab\(from) to lab\(to)"
        case .freeze(let hosts): "every process of \(names(hosts)) frozen"
        case .suspend(let hosts): "\(names(hosts)) suspended, watchdogs as well"
        case .thaw(let hosts): "\(names(hosts)) thawed"
        case .kill(let hosts, let program): "\(program) of \(names(hosts)) killed"
        case .stop(let hosts, let program, let milliseconds):
            "\(program) of \(names(hosts)) paused for \(milliseconds) ms"
        case .clone(let hosts, let clone):
            "a clone of \(names(hosts)) boots" + (clone.sharesHardwareId ? ", with the same hardware id" : "")
                + (clone.reachesOnlyStorage ? ", and reaches only the storage" : "")
        case .endClone(let hosts): "clone of \(names(hosts)) switched off"
        case .loseState(let hosts, let withReset):
            "state directory of \(names(hosts)) gone, \(withReset ? "host reset" : "daemon restarted")"
        case .driftClock(let hosts, 0): "clock of \(names(hosts)) runs at the correct rate"
        case .driftClock(let hosts, let rate):
            "clock of \(names(hosts)) runs \(abs(rate)) ppm too \(rate > 0 ? "fast" : "slow")"
        case .breakServer(let fault): fault.message
        case .repairServer(let fault?): fault.repairedMessage
        case .repairServer(nil): "the statefile's server is repaired"
        case .heal: "all faults repaired, every host powered on"
        }
    }
}

/// When one host's storage hangs, in milliseconds after a death.
package struct LabStall: Codable, Equatable, Sendable {
    package var host: Int
    package var from: Int
    package var until: Int

    /// How far apart the hosts' stalls usually begin and end, in milliseconds.
    package static let usualUneven = 5000

    var message: String { "lab\(host) from \(from) to \(until) ms" }
}

extension LabPlan {
    /// Draws a death with a stall for each survivor.
    ///
    /// Each stall begins up to `uneven` late and ends up to `uneven` early. One begins at once, and one
    /// lasts to the end.
    package func stallingDeath(
        of victim: Int,
        milliseconds: Int,
        uneven: Int = LabStall.usualUneven,
        using random: inout some RandomNumberGenerator
    ) -> LabFault {
        let (hosts, most) = ((1...hostCount).filter { $0 != victim }, min(uneven, milliseconds / 3))
        let (first, last) = (hosts.randomElement(using: &random), hosts.randomElement(using: &random))
        let stalls = hosts.map { host in
            LabStall(
                host: host,
                from: host == first ? 0 : Int.random(in: 0...most, using: &random),
                until: milliseconds - (host == last ? 0 : Int.random(in: 0...most, using: &random))
            )
        }
        return .stallingDeath(host: victim, stalls: stalls)
    }
}

/// A request to a lab's supervisor.
package enum LabRequest: Codable, Sendable {
    case status
    case fault(LabFault)
    /// End the lab.
    case down
}

/// What the supervisor answers.
package struct LabReply: Codable, Sendable {
    /// The request succeeded.
    package var ok: Bool
    /// What was done, or why not.
    package var message: String
    /// The lab's clock when it was done.
    package var at: Int64
    /// Set in the reply to a status request.
    package var status: LabStatus?
}

/// The state of a lab.
package struct LabStatus: Codable, Sendable {
    package var id: String
    /// The lab's directory.
    package var directory: String
    package var hosts: [LabHostStatus]
    /// What is wrong with the networks.
    package var networkFaults: [String]
    /// What is wrong with the real server of the statefile.
    package var serverFaults: [String]
    /// Failures of the lab itself.
    ///
    /// If there are any, its verdicts are invalid.
    package var broken: [String]
}

/// The state of one lab host, as its hardware sees it.
package struct LabHostStatus: Codable, Sendable {
    package var name: String
    /// `on`, `off` or `booting`.
    package var power: String
    /// The boot id of its present or last incarnation.
    package var boot: String
    package var bootCount: Int
    /// What ended the host's last incarnation: `power-off`, `watchdog`, `sysrq`, ...
    package var lastEnd: String?
    /// The lab time of `lastEnd`.
    package var lastEndAt: Int64?
    /// The host's path to the storage: `healthy`, `stalled`, `failing`, ...
    package var storage: String
    package var isFrozen: Bool
}

/// One line of the incidents file: what the lab did, or saw its hardware do.
package struct LabIncident: Codable, Sendable {
    /// The lab's clock.
    package var at: Int64
    /// The host, empty for the whole lab.
    package var host: String
    /// `fault`, `reset`, `off`, `boot`, `watchdog`, `lab`.
    package var kind: String
    /// What happened.
    package var message: String

    package init(at: Int64, host: String, kind: String, message: String) {
        self.at = at
        self.host = host
        self.kind = kind
        self.message = message
    }
}
