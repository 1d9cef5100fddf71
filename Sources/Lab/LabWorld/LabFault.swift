/// One thing that can be done to the hosts of a lab.
///
/// Hosts count from 1.
package enum LabFault: Codable, Equatable, Sendable {
    /// The plug is pulled; the hosts stay off.
    case powerOff(hosts: [Int])
    /// The plug is in again: the hosts boot.
    case powerOn(hosts: [Int])
    /// The reset button: the hosts boot anew.
    case reset(hosts: [Int])
    /// The storage cable is out (requests hang), or the path fails with EIO.
    case cutStorage(hosts: [Int], failing: Bool)
    /// Every request takes longer; with jitter they overtake each other.
    case slowStorage(hosts: [Int], milliseconds: Int, jitterMilliseconds: Int)
    /// The storage is well again; what hung lands, in order or shuffled.
    case restoreStorage(hosts: [Int], shuffled: Bool)
    /// A network cable is out: the hosts see no carrier.
    case cutNetwork(hosts: [Int], link: LabLink)
    /// A port passes nothing while its link stays up.
    case silenceNetwork(hosts: [Int], link: LabLink)
    /// All network faults that concern these hosts are mended.
    case restoreNetwork(hosts: [Int])
    /// Frames are lost by chance, each way.
    case loseFrames(hosts: [Int], link: LabLink, percent: Int)
    /// Nothing passes from one host to the other.
    case cutOneWay(from: Int, to: Int)
    /// Every process of the hosts stands still.
    case freeze(hosts: [Int])
    /// Every process of the hosts stands still, and their watchdogs with them: the hosts sleep.
    case suspend(hosts: [Int])
    /// They go on.
    case thaw(hosts: [Int])
    /// One program of the hosts is killed; the hosts' first process starts it anew.
    case kill(hosts: [Int], program: String)
    /// One program of the hosts stands still for so long, and then goes on.
    case stop(hosts: [Int], program: String, milliseconds: Int)
    /// Another host boots under the name of each of these, from a copy of its disk.
    case clone(hosts: [Int], LabClone)
    /// Those other hosts are switched off.
    case endClone(hosts: [Int])
    /// The state directory is gone when the daemon starts anew, or when the host does.
    case loseState(hosts: [Int], withReset: Bool)
    /// Every host gets the times of this profile; one daemon after the other starts anew.
    case changeTiming(profile: String)
    /// The hosts' boot clocks run so much too fast (negative: too slow) from now on; 0 is true again.
    case driftClock(hosts: [Int], partsPerMillion: Int)
    /// Something is wrong with the real server of the statefile, beside what was wrong already.
    case breakServer(ServerFault)
    /// One thing is right again with it; nil: everything.
    case mendServer(ServerFault?)
    /// Everything is mended and every host is on; clocks keep their rates, for no cable mends a clock.
    case heal

    /// What a person would say happened.
    package var sentence: String {
        func names(_ hosts: [Int]) -> String { hosts.map { "lab\($0)" }.joined(separator: ", ") }
        return switch self {
        case .powerOff(let hosts): "power plug of \(names(hosts)) pulled"
        case .powerOn(let hosts): "power plug of \(names(hosts)) put in"
        case .reset(let hosts): "reset button of \(names(hosts)) pressed"
        case .cutStorage(let hosts, let failing):
            failing
                ? "storage of \(names(hosts)) fails with errors" : "storage cable of \(names(hosts)) pulled"
        case .slowStorage(let hosts, let milliseconds, let jitter):
            "storage of \(names(hosts)) takes \(milliseconds) to \(milliseconds + jitter) ms longer"
        case .restoreStorage(let hosts, let shuffled):
            "storage cable of \(names(hosts)) plugged in" + (shuffled ? ", what hung lands shuffled" : "")
        case .cutNetwork(let hosts, let link): "network cable (\(link.rawValue)) of \(names(hosts)) pulled"
        case .silenceNetwork(let hosts, let link):
            "switch port (\(link.rawValue)) of \(names(hosts)) passes nothing, its link stays up"
        case .restoreNetwork(let hosts): "network of \(names(hosts)) plugged in"
        case .loseFrames(let hosts, let link, let percent):
            "network (\(link.rawValue)) of \(names(hosts)) loses \(percent) % of all frames each way"
        case .cutOneWay(let from, let to): "nothing passes from lab\(from) to lab\(to)"
        case .freeze(let hosts): "every process of \(names(hosts)) frozen"
        case .suspend(let hosts): "\(names(hosts)) suspended, watchdogs as well"
        case .thaw(let hosts): "\(names(hosts)) thawed"
        case .kill(let hosts, let program): "\(program) of \(names(hosts)) killed"
        case .stop(let hosts, let program, let milliseconds):
            "\(program) of \(names(hosts)) stands still for \(milliseconds) ms"
        case .clone(let hosts, let clone):
            "a clone of \(names(hosts)) boots" + (clone.sharesHardwareId ? ", with the same hardware id" : "")
                + (clone.reachesOnlyStorage ? ", and reaches only the storage" : "")
        case .endClone(let hosts): "clone of \(names(hosts)) switched off"
        case .loseState(let hosts, let withReset):
            "state directory of \(names(hosts)) gone, \(withReset ? "host reset" : "daemon started anew")"
        case .changeTiming(let profile): "timing profile \(profile) on every host, daemons restarted in turn"
        case .driftClock(let hosts, 0): "clock of \(names(hosts)) runs true"
        case .driftClock(let hosts, let rate):
            "clock of \(names(hosts)) runs \(abs(rate)) ppm too \(rate > 0 ? "fast" : "slow")"
        case .breakServer(let fault): fault.sentence
        case .mendServer(let fault?): fault.mendedSentence
        case .mendServer(nil): "the statefile's server is well again"
        case .heal: "everything mended, every host on"
        }
    }
}

/// What one asks the supervisor of a lab.
package enum LabRequest: Codable, Sendable {
    /// How is everything?
    case status
    /// Do this.
    case fault(LabFault)
    /// End the lab.
    case down
}

/// What the supervisor answers.
package struct LabReply: Codable, Sendable {
    /// It was done.
    package var ok: Bool
    /// What was done, or why not.
    package var message: String
    /// The lab's clock when it was done.
    package var at: Int64
    /// How everything is, where that was asked.
    package var status: LabStatus?
}

/// How a lab is.
package struct LabStatus: Codable, Sendable {
    /// The lab.
    package var id: String
    /// How hosts are fenced in.
    package var mode: LabMode
    /// The timing profile.
    package var profile: String
    /// The lab's folder.
    package var directory: String
    /// Each host.
    package var hosts: [LabHostStatus]
    /// What is wrong with the networks.
    package var networkFaults: [String]
    /// What is wrong with the real server of the statefile.
    package var serverFaults: [String]
    /// Daemons are restarted in turn, after their times were changed.
    package var isRestarting: Bool
    /// What broke in the lab itself; not empty means that its verdicts are void.
    package var broken: [String]
}

/// How one host of a lab is, as its hardware sees it.
package struct LabHostStatus: Codable, Sendable {
    /// Its name.
    package var name: String
    /// `on`, `off` or `booting`.
    package var power: String
    /// The boot id of its present or last life.
    package var boot: String
    /// How often it booted.
    package var bootCount: Int
    /// What ended its last life: `power-off`, `watchdog`, `sysrq`, ...
    package var lastEnd: String?
    /// The lab's clock of that.
    package var lastEndAt: Int64?
    /// Its path to the storage: `healthy`, `stalled`, `failing`, ...
    package var storage: String
    /// It stands still.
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
    package var sentence: String

    /// An incident with these fields.
    package init(at: Int64, host: String, kind: String, sentence: String) {
        self.at = at
        self.host = host
        self.kind = kind
        self.sentence = sentence
    }
}
