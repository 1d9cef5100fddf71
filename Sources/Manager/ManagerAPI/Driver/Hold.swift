/// A reason why a VM is not started, by the pool or by hand.
///
/// Disks have their names in `GuestNeeds.disks`. No hold ends because time has passed.
package enum Hold: Codable, Hashable, Sendable {
    /// A block job may have switched the guest to another disk.
    case blockJob(from: String, to: String)
    /// A host has found files that may hold newer data than `disk`.
    case newerImage(disk: String, candidates: [String], sign: Sign)
    /// The definition has a disk that the guest was seen to leave, and lacks `successors` ([OWN-5]).
    case leftDisk(disk: String, successors: [String])
    /// The record may not have the definition of the last run ([REC-3]).
    case definitionUnknown(cause: Cause)
    /// Another host than the VM's home has a definition that writes other `disks` than the recorded one
    /// ([OWN-4]).
    case definitionAmbiguous(host: String, disks: [String], recorded: [String])
    case definitionTooLarge(detail: String)
    case boundHostRemoved
    /// These hosts have died while they ran the VM, one after the other.
    case crashesHosts(hosts: [String])
    /// The VM has left this host without a known end, and has not been found ([OWN-3]).
    case mayRunAnywhere(from: String)

    /// What makes a file look newer than a disk.
    package enum Sign: String, Codable, Sendable { case overlay, commit, copy }

    package enum Cause: Codable, Hashable, Sendable {
        case reportLost(host: String)
        case downWhileOff(host: String)
        case managerStopped
        case stateLost
        /// The host's record area had no room for the definition.
        case notReported
        case otherVM
        case concurrentChange
        /// `pool recover` had only the copies of hosts that had left the pool or rebooted.
        case olderRecord
    }

    /// What can end a hold.
    package enum Event: Hashable, Sendable {
        /// The operator has run `vm start --force`.
        case confirmed
        /// The operator has run `vm start`.
        case started
        /// The definition has got a new disk, and the VM now writes these.
        case newDisk(written: Set<String>)
        /// A host has reported on the run, with all holds that follow from it.
        case runReported
        /// The host that was lost with the VM is back, and has kept no change of the definition.
        case hostReturned
        /// The host of the ended run has read a stored definition that has all of its disks.
        case storedDefinitionRead
        /// The definition on the VM's home fits into the record.
        case definitionFits
        /// The definition is compared with the `DiskTrail` anew.
        case trailCompared
        /// This host's copy of the definition is compared with the recorded one anew.
        case copyCompared(host: String)
        /// The VM has arrived on a host of the pool.
        case found
    }

    package func ends(with event: Event) -> Bool {
        switch self {
        case .blockJob(let disk, _): event.replaces(disk) || [.confirmed, .runReported].contains(event)
        case .newerImage(let disk, _, _): event.replaces(disk) || event == .confirmed
        case .crashesHosts: [.confirmed, .started].contains(event)
        case .leftDisk: event == .trailCompared
        case .definitionAmbiguous(let host, _, _): [.confirmed, .copyCompared(host: host)].contains(event)
        case .mayRunAnywhere: [.confirmed, .found].contains(event)
        case .definitionUnknown(.reportLost), .definitionUnknown(.downWhileOff):
            [.confirmed, .runReported, .hostReturned, .storedDefinitionRead].contains(event)
        case .definitionUnknown(.olderRecord): event == .confirmed
        case .definitionUnknown(.managerStopped):
            [.confirmed, .runReported, .storedDefinitionRead].contains(event)
        case .definitionUnknown, .boundHostRemoved: [.confirmed, .runReported].contains(event)
        case .definitionTooLarge: [.confirmed, .runReported, .definitionFits].contains(event)
        }
    }

    /// The host whose copy of the definition the hold is about.
    package var hostOfCopy: String? {
        if case .definitionAmbiguous(let host, _, _) = self { host } else { nil }
    }

    /// The disks that the hold offers to the operator in place of the recorded one.
    package var candidates: [String] {
        if case .blockJob(_, let target) = self { return [target] }
        if case .newerImage(_, let candidates, _) = self { return candidates }
        return []
    }
}

extension Hold.Event {
    fileprivate func replaces(_ disk: String) -> Bool {
        if case .newDisk(let written) = self { !written.contains(disk) } else { false }
    }
}

extension Hold: CustomStringConvertible {
    package var description: String {
        switch self {
        case .blockJob(let from, let to):
            "a block job can switch its disk from \(from) to \(to) at any moment"
        case .newerImage(let disk, let candidates, let sign):
            "\(candidates.joined(separator: " or ")) \(sign.words(disk))"
        case .leftDisk(let disk, let successors):
            "its definition has the old disk \(disk), but it last wrote to \(successors.joined(separator: ", "))"
        case .definitionUnknown(let cause):
            "its disks may have changed without the pool's knowledge: \(cause.words)"
        case .definitionAmbiguous(let host, let disks, let recorded):
            "it is not known which definition is the newest: that on \(host) has \(Hold.words(disks)), and the"
                + " pool's has \(Hold.words(recorded))"
        case .definitionTooLarge(let detail): "its live definition cannot be stored: \(detail)"
        case .crashesHosts(let hosts):
            "it may crash its hosts, because \(hosts.joined(separator: ", ")) died in turn while it ran there"
        case .boundHostRemoved: "it is bound to a host that the pool does not have"
        case .mayRunAnywhere(let host): "it has left \(host) without a known end, and may run anywhere"
        }
    }

    private static func words(_ disks: [String]) -> String {
        disks.isEmpty ? "no other disk" : disks.joined(separator: ", ")
    }

    /// What the operator can do about it.
    package func remedy(home: String) -> String {
        let edit = "correct its disks with 'virsh edit' on \(home)"
        return switch self {
        case .blockJob, .newerImage: "\(edit), or confirm them with 'holdfast vm start --force'"
        case .leftDisk(let disk, _): "\(edit), or go back with 'holdfast vm start --accept-old-disk \(disk)'"
        case .definitionAmbiguous(let host, _, _):
            "to use that of \(host), copy it to \(home) with 'virsh dumpxml' and 'virsh define'; to use the"
                + " pool's, run 'holdfast vm start --force'"
        case .definitionUnknown:
            "if needed, \(edit); then confirm them with 'holdfast vm start --force'"
        case .definitionTooLarge:
            "make it smaller on \(home), or take the recorded one with 'holdfast vm start --force'"
        case .mayRunAnywhere:
            "migrate it back, or take it out of the pool with 'holdfast vm release'; if it runs nowhere and"
                + " still has the recorded disks, run 'holdfast vm start --force'"
        case .crashesHosts: "look for the cause in their kernel logs, then run 'holdfast vm start NAME'"
        case .boundHostRemoved: "name another one with 'holdfast vm start --force --host'"
        }
    }
}

extension Hold.Sign {
    fileprivate func words(_ disk: String) -> String {
        switch self {
        case .overlay: "is an overlay of its disk \(disk), and may hold newer data"
        case .commit:
            "was written later than its overlay \(disk), as after a block commit that no manager saw"
        case .copy:
            "has the size of its disk \(disk) and was written later, as after a block copy that no manager saw"
        }
    }
}

extension Hold.Cause {
    fileprivate var words: String {
        switch self {
        case .reportLost(let host): "the last report of \(host) is lost"
        case .downWhileOff(let host): "\(host) went down while high availability was off"
        case .managerStopped: "its manager was stopped before its host went down"
        case .stateLost: "its host has lost its state directory"
        case .notReported: "its definition has changed, and the pool record does not have the new one"
        case .otherVM: "its host reports another VM's definition"
        case .olderRecord: "the pool was recovered without a host that may have run it since"
        case .concurrentChange: "they changed while its definition was being replaced"
        }
    }
}

extension [Hold] {
    /// All causes in one sentence; nil if there is none.
    package var reason: String? { isEmpty ? nil : map(\.description).joined(separator: "; ") }

    package mutating func add(_ hold: Hold) { if !contains(hold) { append(hold) } }

    package mutating func end(with event: Hold.Event) { replace(endedBy: event, with: []) }

    /// Ends the holds that `event` ends and adds `others`; a hold that stays keeps its place.
    package mutating func replace(endedBy event: Hold.Event, with others: [Hold]) {
        removeAll { $0.ends(with: event) && !others.contains($0) }
        for hold in others { add(hold) }
    }
}
