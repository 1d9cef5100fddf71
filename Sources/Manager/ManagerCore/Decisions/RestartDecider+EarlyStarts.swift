import DaemonAPI
import ManagerAPI
import PoolModel

/// A VM boots during the wait for its host's certificate ([ACT-4], [ACT-5]).
extension RestartDecider {
    /// Asks storage to shut out the guests of failed hosts, and records its confirmations.
    ///
    /// Returns for each VM why that has not happened.
    mutating func shutOutFailedHosts(_ transaction: inout RecordTransaction) -> [String: String] {
        let (input, evidence) = (transaction.input, transaction.evidence)
        var reasons: [String: String] = [:]
        for vm in transaction.record.vms where vm.startsEarly && vm.isWantedOn && transaction.isActive {
            let writers = vm.startOrders.filter { $0.isShutOut != true }
            guard writers.count == 1, let order = writers.first, let life = evidence.failedLife(of: order)
            else { continue }
            do throws(EarlyStartObstacle) {
                let requests = try evidence.fences(of: order, on: vm).map { ShutOut(life: life, fence: $0) }
                let copy = ShutOutBook.Copy(orderID: order.orderID, disks: vm.needs?.disks)
                let proof = try confirmations(requests, for: copy, input)
                let text =
                    "view \(life.removedIn) removed \(transaction.name(order.host)), and it can no longer"
                    + " write: \(proof)"
                transaction.add(.shutOut(vm: vm.name, order, text: text))
                transaction.noteUnwatched(vm, lost: order)
            } catch { reasons[vm.name] = error.description }
        }
        return reasons
    }

    /// What every storage has answered, as text; all of them are asked at once.
    private mutating func confirmations(
        _ requests: [ShutOut],
        for copy: ShutOutBook.Copy,
        _ input: DecisionInput
    )
        throws(EarlyStartObstacle) -> String
    {
        let answers = requests.map { shutOuts.answer(to: $0, for: copy, input) }
        var texts: [String] = []
        for (fence, answer) in zip(requests.map(\.fence), answers) {
            switch answer {
            case .confirmed(let milliseconds):
                texts.append("\(fence.storage) \(fence.answer) in \(milliseconds) ms")
            case .failed(let why): throw EarlyStartObstacle("\(fence.storage) did not shut it out: \(why)")
            case nil: throw EarlyStartObstacle("\(fence.storage) has not answered yet")
            }
        }
        return texts.isEmpty ? "the VM writes to no disk" : texts.joined(separator: "; ")
    }

    /// The VMs that may be started now, and the protected VMs that will be once their hosts are certified.
    ///
    /// The second kind keeps its memory and its place in the restart order. It is empty without early starts.
    func candidates(_ transaction: RecordTransaction, _ ordering: inout Ordering)
        -> (now: [VMEntry], later: [VMEntry])
    {
        let (record, members) = (transaction.record, transaction.input.liveset.members)
        var (now, held) = (record.vms.filter(\.needsStart), [VMEntry]())
        if let lives = record.awaitedLives, !transaction.input.mutation.awaitedLivesForgotten {
            let life = lives.first { transaction.input.liveset.liveset.contains($0.row) }
            let reason =
                "waits until \(life.map { transaction.name($0.row) } ?? "the failed host") is certified dead"
                + " ('holdfast host confirm-dead' if you know that it is off)"
            for vm in now { ordering.reasons[vm.name] = reason }
            swap(&now, &held)
        }
        // Otherwise the first host to report in the new view would get all of them.
        guard record.vms.contains(where: \.needsEarlyStart), transaction.hasHeardAllMembers else {
            return (now, [])
        }
        held += record.vms.filter { vm in
            vm.isWantedOn && !vm.needsEarlyStart
                && vm.startOrders.first.map { members[$0.host] == nil } == true
        }
        var later = held.filter { $0.spec.priority == .restart && $0.doubt == nil }
        let first = later.min { $0.rank < $1.rank }
        for vm in record.vms where vm.needsEarlyStart {
            if let first, first.rank < vm.rank {
                ordering.reasons[vm.name] = "\(first.name) (order \(first.spec.order)) has to start before it"
                later.append(vm)
            } else {
                now.append(vm)
            }
        }
        return (now, later)
    }

    /// Passes the certificate of an old copy's host on to the copy that started early.
    ///
    /// Its host raises the links when it sees that no other order is left.
    mutating func completeEarlyStart(
        _ name: String,
        _ proof: CertificateReport,
        _ transaction: inout RecordTransaction
    ) {
        // An early start that failed must not delay the ordinary one.
        pacing.forgive(name)
        guard transaction.record.vm(name)?.startOrders.first?.isEarly == true else { return }
        transaction.amend(name) { $0.startOrders[0].proofs.append(proof) }
        guard let vm = transaction.record.vm(name), vm.startOrders.count == 1,
            let order = vm.startOrders.first, order.isRunning
        else { return }
        transaction.add(.running(vm: name, order.orderID, detail: "it gets its links now"))
        let times = recovery(of: vm, by: order, transaction.input)
        transaction.record.ledger.countStart(order.cause, recovery: times)
    }
}

extension RecordTransaction {
    /// Ends the limits of an early takeover, once the hosts that it left out can run nothing.
    mutating func endEarlyTakeover() {
        let liveset = input.liveset
        guard let lives = record.awaitedLives, liveset.isActingMaster,
            lives.allSatisfy({ !liveset.liveset.contains($0.row) || liveset.members[$0.row] ?? 0 > $0.number }
            )
        else { return }
        add(.awaitedLivesOver)
    }
}
