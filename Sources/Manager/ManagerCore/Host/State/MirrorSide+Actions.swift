import ManagerAPI
import PoolModel

extension MirrorSide {
    /// What the rule asks for, with what the mirror's stage and the operator's choice add.
    mutating func actions(for mirror: DiskMirror, on host: String, _ rule: MirrorRule, guest: Guest?)
        -> [MirrorAction]
    {
        if finished != mirror.stage { finished = nil }
        // A volume that replaces this one will have the former size.
        if case .extending = finished, device.disk == .diskless { finished = nil }
        let actions = rule.actions + keyActions
        if let wanted = mirror.choice, choice != wanted.id, mirror.stage != .removing {
            if let action = action(toFollow: wanted, on: host) {
                // Discard only if the chosen copy was seen in this boot; it may have been lost since.
                return action != .discard || device.isSplit && rule.peerHasData ? [action] : actions
            }
            choice = wanted.id
        }
        switch mirror.stage {
        case .creating where device.disk == .diskless: return [.attach(mayCreate: true)]
        case .creating
        where host == mirror.origin && (device.isBlankOnBothSides || device.isInSync && finished == nil):
            return [.skipFirstSync]
        case .extending(let bytes) where finished == nil: return actions + [.extend(bytes: bytes)]
        case .resizing
        where finished == nil && guest?.state == .running && device.isInSync && !device.isPeerPrimary:
            return actions + [.resize(uuid: guest?.uuid ?? "")]
        case .removing where guest == nil: return finished == nil ? [.remove] : []
        default: return actions
        }
    }

    /// What is left to do after a rotation of the pool key ([MIRROR-9]).
    private var keyActions: [MirrorAction] {
        guard device.link != .off else { return [] }
        // A cut would end a migration, or a guest that runs from the other host's copy.
        let mayCut = device.isInSync && !(device.isPrimary && device.isPeerPrimary)
        return device.formerKey == .secret
            ? [.renewSecret] : device.formerKey != nil && mayCut ? [.connect] : []
    }

    /// Nil if nothing is left to do for the choice ([MIRROR-7]).
    private func action(toFollow choice: DiskMirror.Choice, on host: String) -> MirrorAction? {
        guard device.link != .connected else { return nil }
        guard choice.host != host else {
            return [.consistent, .outdated].contains(device.disk) ? .force : nil
        }
        return device.isPrimary
            ? .abandon : choice.discardsOther && device.disk != .inconsistent ? .discard : nil
    }
}

extension MirrorAction {
    var endsStage: Bool {
        switch self {
        case .skipFirstSync, .extend, .resize, .remove: true
        default: false
        }
    }

    /// How long the action is not repeated.
    func pause(after outcome: Outcome) -> TimeSpan {
        switch self {
        case _ where outcome == .unfinished: .zero
        // Wait long, so that a disk that fails again at once does not keep holding the guest up.
        case .attach: .seconds(15)
        // The peer's DRBD spends 8 s on each test of the link that has failed.
        case .connect: outcome == .done ? .seconds(5) : .seconds(15)
        case .promote, .demote, .abandon: outcome == .done ? .zero : .seconds(1)
        default: outcome == .done ? .zero : .seconds(5)
        }
    }
}
