import PoolModel
import StatefileLayout

/// A pool of three hosts whose statefile moves, as small as it can be: what the hosts and up to two commands
/// do about `MoveNote`, in every order and with every delay.
///
/// Of the engines only this is left: a disabled pool decides a view with every host of the table ([JOIN-3]),
/// a ballot that was entered may end at any later time as long as its proposer runs, and a pool that is on
/// decides with the hosts that are present.
struct MoveWorld: Hashable {
    enum Host: Hashable {
        /// Its engine works on the former statefile.
        case running
        /// It found no reason to stop, and its engine has written nothing yet.
        case starting
        case stopped
        /// It went for good, to the statefile of this command.
        case followed(UInt8)
    }
    enum Command: Hashable {
        case idle
        /// The write that announces the move is in flight, for as long as it likes.
        case announcing(UInt8)
        case waiting(UInt8)
        /// Everybody had stopped, and everything was copied.
        case copied(UInt8)
        /// The write that declares the new statefile is in flight.
        case declaring(UInt8)
        case ended
    }

    static let hostCount = 3
    /// The newest view of the former statefile: even ones say *disabled*.
    var epoch: UInt8 = 0
    var note: Note?
    var hosts = [Host](repeating: .running, count: hostCount)
    /// What each slot shows: for which command its host has stopped, 0 for a run of its engine.
    var nonces = [UInt8](repeating: 0, count: hostCount)
    var proposer: Int?
    var commands: [Command]
    /// A host takes an announced move back; that write is in flight.
    var isTakingBack = false
    /// Hosts take a move back only when its command has long given up, by their times (60 s and 45 s).
    let isPunctual: Bool

    struct Note: Hashable {
        var id: UInt8
        var epoch: UInt8
        var isMoved = false
    }

    init(commands count: Int, isPunctual: Bool) {
        commands = Array(repeating: .idle, count: count)
        self.isPunctual = isPunctual
    }

    /// What the shipped rule says of this moment.
    var standing: MoveStanding {
        let slots = nonces.enumerated().map { row, nonce -> Slot? in
            var slot = Slot(emptyFor: HostIndex(row))
            slot.incarnation.nonce = RunNonce(UInt64(nonce))
            return slot
        }
        let view = View(epoch: Epoch(UInt64(epoch)), state: epoch.isMultiple(of: 2) ? .disabled : .active)
        let note = note.map { short in
            var note = MoveNote(
                announcing: RunNonce(UInt64(short.id)),
                after: Epoch(UInt64(short.epoch)),
                to: PoolGeneration(1),
                at: "/new",
                switchesOn: true,
                unixSeconds: 0
            )
            if short.isMoved { note.step = .moved }
            return note
        }
        return MoveStanding(note, newest: view, slots: slots)
    }

    // MARK: steps

    /// Every state that one more step can lead to.
    var next: [MoveWorld] {
        var list = commands.indices.flatMap(commandSteps)
        for row in hosts.indices {
            if let after = hostStep(row) { list.append(after) }
            if hosts[row] == .running { list.append(changed { $0.stop(row) }) }
        }
        list += views
        if isTakingBack {
            list.append(changed { ($0.isTakingBack, $0.note) = (false, nil) })
        } else if note?.isMoved == false, hosts.contains(.stopped),
            !isPunctual || commands.allSatisfy({ $0 == .ended })
        {
            list.append(changed { $0.isTakingBack = true })
        }
        return list
    }

    func changed(_ change: (inout MoveWorld) -> Void) -> MoveWorld {
        var world = self
        change(&world)
        return world
    }

    private mutating func stop(_ row: Int) {
        hosts[row] = .stopped
        if proposer == row { proposer = nil }
    }

    /// What a host does next about the note; nil for nothing.
    func hostStep(_ row: Int) -> MoveWorld? {
        switch (hosts[row], standing) {
        case (.running, .stay), (.followed, _): return nil
        case (.running, _): return changed { $0.stop(row) }
        case (.starting, _): return changed { ($0.hosts[row], $0.nonces[row]) = (.running, 0) }
        case (.stopped, .stay): return changed { $0.hosts[row] = .starting }
        case (.stopped, .follow): return note.map { note in changed { $0.hosts[row] = .followed(note.id) } }
        case (.stopped, .stop(let missing)):
            guard missing.contains(HostIndex(row)), let note else { return nil }
            return changed { $0.nonces[row] = note.id }
        }
    }

    private var views: [MoveWorld] {
        guard epoch < 4 else { return [] }
        if epoch.isMultiple(of: 2) {
            var list: [MoveWorld] = []
            if proposer == nil, hosts.allSatisfy({ $0 == .running }) {
                list.append(changed { $0.proposer = 0 })
            }
            if proposer != nil { list.append(changed { ($0.epoch, $0.proposer) = (epoch + 1, nil) }) }
            return list
        }
        return hosts.contains(.running) ? [changed { $0.epoch += 1 }] : []
    }

    private func commandSteps(_ index: Int) -> [MoveWorld] {
        let id = UInt8(index + 1)
        func becomes(_ command: Command, note: Note?? = .none) -> MoveWorld {
            changed { world in
                world.commands[index] = command
                if let note { world.note = note }
            }
        }
        switch commands[index] {
        case .idle: return epoch.isMultiple(of: 2) ? [becomes(.announcing(epoch))] : []
        case .announcing(let epoch): return [becomes(.waiting(epoch), note: Note(id: id, epoch: epoch))]
        case .waiting(let epoch):
            let isReady = note?.id == id && standing == .stop(missing: HostSet())
            return [becomes(.ended)] + (isReady ? [becomes(.copied(epoch))] : [])
        case .copied(let epoch):
            let stands = note == Note(id: id, epoch: epoch)
            return [becomes(.ended)] + (stands ? [becomes(.declaring(epoch))] : [])
        case .declaring(let epoch):
            return [becomes(.ended, note: Note(id: id, epoch: epoch, isMoved: true))]
        case .ended: return []
        }
    }
}
