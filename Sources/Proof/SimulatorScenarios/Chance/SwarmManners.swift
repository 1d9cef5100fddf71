import PoolModel
import Simulator

/// Generates different world settings for each seed.
struct SwarmManners {
    private let plan: Swarm.Plan
    private var chance: SeededRandom
    private var settings: [Setting] = []

    /// The settings of the world that belongs to a plan.
    static func draw(_ plan: Swarm.Plan, _ chance: inout SeededRandom) -> [Setting] {
        var manners = SwarmManners(plan: plan, chance: chance)
        manners.storage()
        manners.network()
        manners.hosts()
        manners.policies()
        manners.majorityLease()
        manners.statefileAndGates()
        if plan.isMixed { manners.mixed() }
        chance = manners.chance
        return manners.settings
    }

    private init(plan: Swarm.Plan, chance: SeededRandom) {
        self.plan = plan
        self.chance = chance
    }

    private mutating func add(_ template: String, _ first: Field) { settings.append(.make(template, first)) }

    private mutating func addSpans(_ template: String, _ shortest: Double, _ longest: Double) {
        settings.append(.make(template, .span(.seconds(shortest)), .span(.seconds(longest))))
    }

    private mutating func storage() {
        if chance.oneIn(4) { addSpans("storage-latency {span} to {span}", 0.005, 0.12) }
        if chance.oneIn(3) { add("storage-gives-up {yesno}", .phrase("no")) }
        add("storage-latest-landing {span}", .span(.seconds(chance.oneIn(3) ? 15 : 2)))
        add("storage-late-writes-land {chance}", .number(UInt64(1 + chance.below(3))))
        if chance.oneIn(6) {
            add("storage-repeats {chance}", .number(8))
            add("storage-latest-repeat {span}", .span(Timing(plan.timing).storageTimeout * 2))
        }
        if chance.oneIn(6) { add("storage-fails {chance}", .number(300)) }
        if chance.oneIn(6) { add("storage-blocks {blocks}", .phrase("4096")) }
    }

    /// The kind of statefile, and the gates.
    ///
    /// The first thousand seeds have neither, because they catch known mutants.
    private mutating func statefileAndGates() {
        guard plan.seed > 1000 else { return }
        var own = SeededRandom(seed: plan.seed ^ 0x4741_5445_5321_2121)
        let kinds = ["storage-blocklists", "storage-behind-kernel", nil]
        if let kind = kinds[own.below(kinds.count)] { add(kind + " {yesno}", .phrase("yes")) }
        guard !own.oneIn(4) else { return }
        let some = HostSet(bits: 1 + UInt64(own.below((1 << min(plan.hosts, 8)) - 1)))
        add("gated {hosts}", .hosts(own.oneIn(3) ? some : HostNames.all))
        if own.oneIn(3) {
            add("isolation-limit {span}", .span(Timing(plan.timing).grace * (1 + own.below(8))))
        }
    }

    private mutating func network() {
        if chance.oneIn(2) { add("networks {network}", .number(UInt64(2 + chance.below(3)))) }
        if chance.oneIn(3) { add("network-loses {chance}", .number(20)) }
        if chance.oneIn(3) { add("network-repeats {chance}", .number(10)) }
        if chance.oneIn(3) { add("network-delays {chance}", .number(30)) }
        add("network-latest-arrival {span}", .span(.seconds(chance.oneIn(2) ? 20 : 2)))
        if chance.oneIn(4) { add("network-corrupts {chance}", .number(50)) }
        if chance.oneIn(4) { add("network-forges {chance}", .number(20)) }
        if chance.oneIn(4) { add("network-replays {chance}", .number(20)) }
    }

    private mutating func hosts() {
        if chance.oneIn(2) { add("counters-aged {yesno}", .phrase("yes")) }
        if chance.oneIn(2) { add("watchdog-descriptor-kept {yesno}", .phrase("yes")) }
        if chance.oneIn(4) { add("guest-stop-proved {yesno}", .phrase("no")) }
        if chance.oneIn(5) { addSpans("guest-stop-time {span} to {span}", 0.05, 2) }
        if chance.oneIn(5) { addSpans("own-file-time {span} to {span}", 0.01, 0.3) }
        if chance.oneIn(4) { addSpans("wake-time {span} to {span}", 0, 0.003) }
        let vms = min(plan.hosts + (chance.oneIn(2) ? 0 : 2), 62)
        if plan.hasManagers { add("vms {number62}", .number(UInt64(vms))) }
        // Earlier seeds keep their draws, because they catch known mutants.
        if plan.hasManagers, plan.seed > 3000 { addSpans("guest-start-time {span} to {span}", 0.1, 4) }
        let slow = chance.oneIn(2)
        addSpans("boot-time {span} to {span}", slow ? 3 : 0.5, slow ? 20 : 2)
    }

    /// What only a mixed world has.
    private mutating func mixed() {
        let blocks = Setting.make("storage-blocks {blocks}", .phrase("4096"))
        if chance.oneIn(5), plan.without.isEmpty, !settings.contains(blocks) { settings.append(blocks) }
        add("founders {number64}", .number(UInt64(plan.hosts)))
        if !plan.without.contains(.portal), chance.oneIn(plan.without.isEmpty ? 2 : 1) {
            add("portals {portal}", .number(chance.oneIn(4) ? 3 : 2))
        }
        if !plan.without.contains(.fenceAgent), chance.oneIn(2) {
            add("fence-agents {yesno}", .phrase("yes"))
            if chance.oneIn(2) { add("fence-agents-power-on {yesno}", .phrase("yes")) }
        }
        if !plan.without.contains(.nfsLocks), chance.oneIn(2) { add("nfs-locks {yesno}", .phrase("yes")) }
        if !plan.without.contains(.nfsLocks), plan.seed % 3 == 0 { add("rbd-disks {yesno}", .phrase("yes")) }
    }

    /// Mostly a short majority lease Tm, so that runs reach its end.
    private mutating func majorityLease() {
        var chance = SeededRandom(seed: plan.seed ^ 0x4D41_4A4F_5249_5459)
        guard !chance.oneIn(3) else { return }
        add("majority-lease {span}", .span(Timing(plan.timing).grace * chance.below(9)))
    }

    private mutating func policies() {
        if chance.oneIn(4) {
            let host = HostSet(HostIndex(chance.below(plan.hosts)))
            settings.append(.weight(of: host, 500))
        }
        // Only some of the hosts are upgraded.
        if chance.oneIn(4) {
            let upgraded = HostSet(first: 1 + chance.below(plan.hosts))
            settings.append(.make("protocol-level of {hosts} {number255}", .hosts(upgraded), .number(2)))
        }
        // These draws have a generator of their own, so that the other draws of a seed stay as they are.
        var own = SeededRandom(seed: plan.seed ^ 0x5041_5448_4C4F_5353)
        if !own.oneIn(4) {
            add("path-loss-limit {span}", .span(Timing(plan.timing).grace * (1 + own.below(4))))
        }
        if own.oneIn(2) {
            let longest = TimeSpan.seconds(own.oneIn(2) ? 10 : 80)
            settings.append(.make("planned-restart-time {span} to {span}", .span(.zero), .span(longest)))
        }
        if own.oneIn(3) {
            add("empty {hosts}", .hosts(HostSet(bits: 1 + UInt64(own.below((1 << min(plan.hosts, 8)) - 1)))))
        }
        if chance.oneIn(6) { add("on-storage-loss {storage-loss}", .phrase("fence")) }
        if chance.oneIn(6) { add("on-even-partition {even-partition}", .phrase("tie-break")) }
        if chance.oneIn(6) { add("storage-loss-limit {span}", .span(Timing(plan.timing).grace * 3)) }
    }
}
