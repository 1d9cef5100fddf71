import ArgumentParser
import FailoverPlanner
import ManagerAPI
import PoolModel

struct XAPIPlan: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract: "Explain how many host failures an XAPI pool tolerates, and what limits that.",
        discussion: """
            It only reads from XAPI, and also works under xhad. It exits with 3 if there is no plan, or if a \
            protected VM is not agile. XAPI places the VMs with its own planner, which can find fewer plans.

            EXAMPLE: holdfast xapi plan --failures 2
            """
    )

    @Option(
        help: ArgumentHelp(
            "How many failures to check. (default: ha-host-failures-to-tolerate)",
            valueName: "n"
        )
    )
    var failures: UInt8?

    @Option(help: ArgumentHelp("Also save the pool for 'holdfast pool status --from'.", valueName: "file"))
    var save: String?

    @OptionGroup var output: Output

    func run() throws {
        let xapi = try XAPIClient()
        var records = XAPIRecords()
        for name in XAPIRecords.classes { records.tables[name] = try xapi.records(name) }
        let pool = records.savedPool
        if let save { try TextFile.write(try Output.json(pool), to: save) }
        let wanted = try failures.map(Int.init) ?? xapi.pool()["ha_host_failures_to_tolerate"].number
        let answer: PoolAnswer
        do throws(SavedPoolError) {
            answer = try PoolQuestion(pool, failing: []).answer(failures: min(wanted, HostIndex.limit))
        } catch { throw CommandFailure(.badData, "XAPI's pool cannot be planned: \(error)") }
        let note =
            answer.notAgile.isEmpty
            ? "" : "\nXAPI itself reports 0 tolerated failures while any protected VM is not agile."
        try output.show(answer) { PlanText(answer: answer, failed: [], ink: $0).text + note }
        guard answer.planExists, answer.notAgile.isEmpty else { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}

/// Turns XAPI's records into the planner's input, by XAPI's rules for memory and agility.
struct XAPIRecords {
    static let classes = ["host", "host_metrics", "VM", "VBD", "VDI", "SR", "PBD", "VIF", "network", "PIF"]
    /// The records of each class, by reference.
    var tables: [String: [String: XAPIValue]] = [:]

    private func all(_ name: String) -> [XAPIValue] {
        (tables[name] ?? [:]).values.sorted {
            ($0["name_label"].text, $0["uuid"].text) < ($1["name_label"].text, $1["uuid"].text)
        }
    }

    private func get(_ name: String, _ reference: XAPIValue) -> XAPIValue {
        tables[name]?[reference.text] ?? .none
    }

    /// Names by UUID; a name that is empty or used twice gets the UUID added.
    private func names(_ records: [XAPIValue]) -> [String: String] {
        var names: [String: String] = [:]
        for (label, group) in Dictionary(grouping: records, by: { $0["name_label"].text }) {
            for uuid in group.map({ $0["uuid"].text }) {
                names[uuid] = group.count == 1 && !label.isEmpty ? label : "\(label) (\(uuid))"
            }
        }
        return names
    }

    var savedPool: SavedPool {
        let hosts = all("host")
        let guests = all("VM").filter { vm in
            !["is_a_template", "is_a_snapshot", "is_control_domain"].contains { vm[$0].isTrue }
        }
        let (hostNames, vmNames) = (names(hosts), names(guests))
        let savedHosts = hosts.map { host in
            let (metrics, dom0) = (get("host_metrics", host["metrics"]), get("VM", host["control_domain"]))
            return SavedPool.Host(
                id: hostNames[host["uuid"].text] ?? "",
                memoryTotalBytes: metrics["memory_total"].number,
                memoryOverheadBytes: host["memory_overhead"].number + dom0["memory_static_max"].number
                    + dom0["memory_overhead"].number,
                enabled: host["enabled"].isTrue,
                live: metrics["live"].isTrue,
                cpuCount: Int(host["cpu_info"]["cpu_count"].text)
            )
        }
        let enabled = hosts.filter { $0["enabled"].isTrue }
        let vms = guests.map { vm in
            let obstacle = agilityObstacle(vm, among: enabled)
            return SavedPool.VM(
                id: vmNames[vm["uuid"].text] ?? "",
                memoryBytes: vm["memory_static_max"].number,
                overheadBytes: vm["memory_overhead"].number,
                residentOn: hostNames[get("host", vm["resident_on"])["uuid"].text],
                haRestartPriority: vm["ha_restart_priority"].text,
                haAlwaysRun: vm["ha_always_run"].isTrue,
                agile: obstacle == nil,
                agileObstacle: obstacle,
                order: vm["order"].number,
                startDelay: vm["start_delay"].number,
                powerState: vm["power_state"].text,
                cpuCount: max(1, vm["VCPUs_max"].number),
                storages: [],
                networks: []
            )
        }
        return SavedPool(hosts: savedHosts, vms: vms)
    }

    private func agilityObstacle(_ vm: XAPIValue, among hosts: [XAPIValue]) -> String? {
        func hostWithout(_ links: [XAPIValue]) -> String? {
            let linked = links.map { get("host", $0["host"])["uuid"] }
            return hosts.first { !linked.contains($0["uuid"]) }?["name_label"].text
        }
        if !vm["VGPUs"].list.isEmpty { return "it has a virtual GPU" }
        if !vm["VUSBs"].list.isEmpty { return "it has a USB device of its host" }
        for drive in vm["VBDs"].list.map({ get("VBD", $0) }) where !drive["empty"].isTrue {
            let disk = get("VDI", drive["VDI"])
            let sr = get("SR", disk["SR"])
            let place =
                "its \(drive["type"].text == "CD" ? "CD" : "disk") '\(disk["name_label"].text)' is"
                + " on SR '\(sr["name_label"].text)'"
            guard sr["shared"].isTrue else { return place + ", which is not shared" }
            if let host = hostWithout(
                sr["PBDs"].list.map { get("PBD", $0) }.filter { $0["currently_attached"].isTrue }
            ) {
                return place + ", which is not attached on \(host)"
            }
        }
        for network in vm["VIFs"].list.map({ get("network", get("VIF", $0)["network"]) }) {
            let (ports, name) = (network["PIFs"].list.map { get("PIF", $0) }, network["name_label"].text)
            if ports.contains(where: { !$0["sriov_logical_PIF_of"].list.isEmpty }) {
                return "its network '\(name)' uses SR-IOV"
            }
            if let host = hostWithout(ports.filter { $0["bond_slave_of"].text == "OpaqueRef:NULL" }) {
                return "its network '\(name)' has no interface on \(host)"
            }
        }
        return nil
    }
}
