import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

@testable import ManagerCore

/// A hand-made situation of a pool: three hosts, lab1 acts as master in epoch 7 unless changed.
struct PoolFixture {
    var liveset: LivesetSnapshot
    var record: PoolRecord
    var reports: [Int: ManagerReport] = [:]
    var silent: Set<Int> = []
    var unverifiedBefore: RecordVersion?
    /// Each host has always just asked its hypervisor, so that no start waits for a search.
    var searchesAtOnce = true
    var seconds = 1000.0
    var budget = RecordBudget(bytes: 256 << 10)

    static let epoch: UInt64 = 7

    init(hostCount: Int = 3) {
        let names = (1...hostCount).map { "lab\($0)" }
        liveset = LivesetSnapshot(hosts: names, own: 0, boot: "boot-0")
        liveset.ownNumber = 1
        liveset.isMember = true
        liveset.phase = .member
        liveset.poolState = .active
        liveset.epoch = PoolFixture.epoch
        liveset.members = Dictionary(uniqueKeysWithValues: (0..<hostCount).map { ($0, 1) })
        liveset.liveset = Set(0..<hostCount)
        liveset.storageLive = Set(0..<hostCount)
        (liveset.master, liveset.masterNumber, liveset.isActingMaster) = (0, 1, true)
        record = PoolRecord(
            version: RecordVersion(epoch: PoolFixture.epoch, sequence: 1),
            master: 0,
            masterNumber: 1
        )
        for host in 0..<hostCount { reports[host] = PoolFixture.report(host) }
    }

    static func report(_ host: Int, number: UInt32 = 1, epoch: UInt64 = PoolFixture.epoch) -> ManagerReport {
        var report = ManagerReport(host: host, boot: "boot-\(host)")
        (report.number, report.epoch, report.totalMiB) = (number, epoch, 1000)
        report.seen = RecordVersion(epoch: epoch, sequence: 1)
        return report
    }

    /// Registers a VM through the decider itself.
    mutating func register(
        _ name: String,
        memoryMiB: Int = 100,
        priority: RestartPriority = .restart,
        order: Int = 0,
        delay: Int = 0,
        host: Int? = nil,
        with decider: inout RestartDecider
    ) {
        var request = Registration.sample(name: name, memoryMiB: memoryMiB, definition: "sleep \(name)")
        (request.spec.priority, request.spec.order, request.spec.startDelaySeconds, request.host) = (
            priority, order, delay, host
        )
        ask(request, with: &decider)
    }

    /// Lets an operator ask something through lab1, and the decider answer.
    @discardableResult
    mutating func ask(_ kind: any Request, with decider: inout RestartDecider) -> HostAnswer? {
        let id = "r\(record.version.sequence)-\(record.history.count)"
        reports[0]?.requests = [HostRequest(id: id, by: "test", kind: kind)]
        decide(&decider)
        let answer = record.answers.first { $0.id == id }
        reports[0]?.requests = []
        return answer
    }

    /// One decision; the new record is in force at once.
    @discardableResult
    mutating func decide(_ decider: inout RestartDecider) -> [RecordChange] {
        let instant = MonotonicInstant(nanoseconds: Int64(seconds * 1e9))
        var reports = reports
        for (host, report) in reports where searchesAtOnce && !silent.contains(host) {
            reports[host]?.hypervisor = report.hypervisor ?? HypervisorReport()
            reports[host]?.hypervisor?.checked = self.record.version.next
        }
        var input = DecisionInput(
            liveset: liveset,
            record: record,
            reports: reports,
            now: instant,
            wallSeconds: Int64(seconds)
        )
        input.silent = silent
        input.unverifiedBefore = unverifiedBefore
        input.budget = budget
        let (changes, record) = decider.decide(input)
        self.record = record
        return changes
    }

    /// The host of the VM's order, nil when it has none.
    func place(_ vm: String) -> Int? { record.vm(vm)?.startOrders.first?.host }

    var transaction: RecordTransaction {
        RecordTransaction(asking: record, liveset: liveset, reports: reports, silent: silent)
    }

    func status(_ vm: String) -> VMStatus? { record.vm(vm).map(transaction.status) }

    func message(_ vm: String) -> String { record.vm(vm).map(transaction.message) ?? "" }

    /// Lets a host report that all of its checks have passed, but for `results` of one VM.
    mutating func check(
        on host: Int,
        _ vm: String? = nil,
        _ results: (inout StandbyReport.Results) -> Void = { _ in }
    ) {
        var standby = StandbyReport()
        (standby.coversThrough, standby.testDomain, standby.isPending) = (record.version, .passed, false)
        if let entry = vm.flatMap({ record.vm($0) }) {
            var own = StandbyReport.Results(entry.definitionHash, all: .passed)
            results(&own)
            standby.exceptions[entry.uuid] = own
        }
        var hypervisor = reports[host]?.hypervisor ?? HypervisorReport()
        (hypervisor.standby, hypervisor.checked) = (standby, record.version)
        reports[host]?.hypervisor = hypervisor
    }

    /// The order of a VM.
    func startOrder(_ vm: String) -> StartOrder? { record.vm(vm)?.startOrders.first }

    /// Lets the host of each open order report that it runs the VM.
    mutating func obey() {
        for vm in record.vms {
            guard let startOrder = vm.startOrders.first, reports[startOrder.host]?.number == startOrder.number
            else {
                continue
            }
            guard reports[startOrder.host]?.runs(vm.name) == false else { continue }
            run(vm.name, on: startOrder.host, by: startOrder.orderID, memoryMiB: vm.spec.memoryMiB)
        }
    }

    mutating func run(_ vm: String, on host: Int, by orderID: StartOrderID?, memoryMiB: Int = 100) {
        var guest = RunningGuest(
            name: vm,
            orderID: orderID,
            state: .running,
            memoryMiB: memoryMiB,
            detail: "pid 1"
        )
        guest.uuid = record.vm(vm)?.uuid ?? vm
        reports[host]?.running.append(guest)
        reports[host]?.seen = record.version
    }

    /// The VM ends on its host, which reports that.
    mutating func end(_ vm: String, ranSeconds: Int64 = 1000, outcome: StartOrderResult.Outcome = .ended) {
        guard let startOrder = startOrder(vm) else { return }
        reports[startOrder.host]?.running.removeAll { $0.name == vm }
        let result = StartOrderResult(
            orderID: startOrder.orderID,
            vm: vm,
            outcome: outcome,
            ranSeconds: ranSeconds,
            cause: .reported(error: "exit status 1")
        )
        reports[startOrder.host]?.results.append(result)
    }

    /// The next view leaves `host` out; it is not certified dead yet.
    mutating func remove(_ host: Int) {
        liveset.members[host] = nil
        liveset.storageLive.remove(host)
        nextEpoch()
    }

    /// This host certifies a removed one.
    mutating func certify(_ host: Int, number: UInt32 = 1) {
        liveset.liveset.remove(host)
        var proof = CertificateReport(
            index: host,
            host: "lab\(host + 1)",
            number: number,
            clause: .leaseExpiry,
            by: "lab1"
        )
        (proof.issuedAtNanoseconds, proof.evidenceFromNanoseconds) = (21_500_000_000, 500_000_000)
        proof.boundMilliseconds = 21_000
        liveset.certificates = [proof]
    }

    /// A new view: every member shows it, the master has rewritten the record.
    mutating func nextEpoch() {
        liveset.epoch += 1
        record.version = RecordVersion(epoch: liveset.epoch, sequence: 1)
        for host in liveset.members.keys {
            reports[host]?.epoch = liveset.epoch
            reports[host]?.seen = record.version
        }
    }
}
