import LabPlatform
import LabWorld
import ManagerAPI

/// Operator actions during a storm: VM moves and host maintenance.
struct StormMoves {
    private var random: StormGenerator
    private let plan: LabPlan
    private var resting: String?

    init(seed: UInt64, plan: LabPlan) {
        // A separate random stream, so that a seed gives the same faults with and without moves.
        random = StormGenerator(seed: seed ^ 0x5EED_0F_30_7E)
        self.plan = plan
    }

    /// VMs with every mixture of priority, order and size.
    static func guests(_ count: Int) -> [GuestPlan] {
        (1...max(1, count)).map { number in
            GuestPlan(
                name: "vm-\(number)",
                restartPriority: number % 5 == 0 ? "best-effort" : "restart",
                order: number % 4,
                memoryMebibytes: 32 + number % 3 * 32
            )
        }
    }

    /// Requests a few moves or maintenance for one host, and waits briefly for them to begin.
    mutating func begin(_ drill: LabDrill) throws(LabError) {
        guard let master = drill.watch.actingMaster else { return }
        if Int.random(in: 0..<3, using: &random) == 0 {
            let host = "lab\(Int.random(in: 1...plan.hostCount, using: &random))"
            let command = SubmitCommand(
                MaintenanceRequest(host: drill.row(of: host) ?? 0, isOn: true),
                by: "storm"
            )
            // A refusal is fine: the pool may be unable to evacuate the host.
            if (try? master.ask(command)) != nil { resting = host }
        } else {
            for guest in plan.guests.shuffled(using: &random).prefix(4) {
                _ = try? master.ask(SubmitCommand(MigrateRequest(name: guest.name), by: "storm"))
            }
        }
        try drill.watch(seconds: Double(Int.random(in: 0...20, using: &random)) / 10)
    }

    /// Takes the host out of maintenance, if there is one.
    mutating func end(_ drill: LabDrill) throws(LabError) {
        guard let host = resting else { return }
        resting = nil
        try drill.request(MaintenanceRequest(host: drill.row(of: host) ?? 0, isOn: false))
    }
}
