import PoolModel
import SlowSuites
import StatefileLayout
import Testing

@Suite("Every way that a move of the statefile can go", .enabled(if: Slow.runs, "\(Slow.reason)"))
struct MoveSearchTests {
    /// Looks at every state that can be reached, each once.
    private func search(_ start: MoveWorld, _ look: (MoveWorld, _ before: MoveWorld?) -> Bool) -> Int {
        var seen: Set<MoveWorld> = [start]
        var open = [start]
        while let world = open.popLast() {
            for next in world.next {
                guard look(next, world) else { return 0 }
                if seen.insert(next).inserted { open.append(next) }
            }
        }
        return seen.count
    }

    private func places(_ world: MoveWorld) -> Set<MoveWorld.Host> {
        Set(world.hosts.filter { if case .followed = $0 { true } else { false } })
    }

    @Test("two commands at once, cut off anywhere, with writes that land whenever they like")
    func neverOnTwo() {
        let count = search(MoveWorld(commands: 2, isPunctual: false)) { world, before in
            let places = places(world)
            let hasSplit = places.count > 1
            #expect(!hasSplit, "hosts went to two places: \(world)")
            // What was copied is everything that there will ever be: no later view on the former statefile.
            let hasMovedOn = !places.isEmpty && before?.epoch != world.epoch
            #expect(!hasMovedOn, "a view was decided behind a host that had left: \(world)")
            return !hasSplit && !hasMovedOn
        }
        #expect(count > 10_000)
    }

    /// Lets the hosts do what they have to until nothing changes any more.
    private func settled(_ world: MoveWorld) -> MoveWorld {
        var world = world
        while true {
            if let next = world.hosts.indices.lazy.compactMap({ world.hostStep($0) }).first {
                world = next
            } else if world.note?.isMoved == false, world.standing != .stay {
                // Nobody ends the move: a host takes it back.
                world.note = nil
            } else {
                return world
            }
        }
    }

    @Test("wherever a command ends, all hosts come together at one place by themselves")
    func togetherAgain() {
        let count = search(MoveWorld(commands: 1, isPunctual: true)) { world, _ in
            var left = world
            (left.commands, left.isTakingBack) = ([.ended], false)
            let end = settled(left)
            let isTogether = Set(end.hosts).count == 1
            #expect(isTogether, "\(world) ends as \(end)")
            return isTogether
        }
        #expect(count > 500)
    }
}
