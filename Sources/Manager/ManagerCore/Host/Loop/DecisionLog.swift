import DaemonAPI
import ManagerAPI

extension LoopPart {
    /// Logs one decision of this host as master, with the figures behind it.
    func write(_ change: RecordChange) {
        switch change {
        case .order(let vm, let startOrder):
            var fields: LoopLog.Fields = [
                "vm": vm, "target": "\(name(startOrder.host))", "epoch": "\(startOrder.orderID.epoch)",
                "reason": startOrder.cause.rawValue,
            ]
            let proofs = startOrder.proofs.map(\.message).joined(separator: "; ")
            if !proofs.isEmpty { fields["certificate"] = proofs }
            let because = proofs.isEmpty ? startOrder.cause.rawValue : proofs
            log.notice(
                "'\(vm)' is ordered to \(name(startOrder.host)) (\(startOrder.orderID)): \(because)",
                metadata: fields
            )
        case .running(let vm, let orderID, let detail):
            log.notice("'\(vm)' is seen running (\(orderID), \(detail))", metadata: ["vm": vm])
        case .release(let vm, let orderID, let release, let kind, _):
            let fields: LoopLog.Fields = ["vm": vm, "reason": kind.rawValue]
            log.notice("'\(vm)' is released from order \(orderID): \(release.end)", metadata: fields)
        case .found(let vm, let startOrder):
            let text =
                "'\(vm)' runs on \(name(startOrder.host)) without a start order; the pool record is updated"
            log.notice(text, metadata: ["vm": vm])
        case .turnOn(let vm, let text):
            log.notice("'\(vm)': \(text)", metadata: ["vm": vm])
        case .leaveOff(let vm, let text):
            log.warning("'\(vm)': \(text)", metadata: ["vm": vm])
        case .move(let vm, let step):
            log.notice("'\(vm)': \(words(step))", metadata: ["vm": vm, "reason": "move"])
        case .returned(let host): log.notice("the maintenance of \(name(host)) has ended")
        case .outage(let outage, _):
            let text = outage.ended == nil ? "is down (\(outage.cause.rawValue))" : "is no longer down"
            log.info("'\(outage.vm)' \(text)", metadata: ["vm": outage.vm])
        case .sequence(let sequence):
            if let outcome = sequence.outcome {
                log.notice("'\(sequence.request.title)': \(outcome.message)")
            }
        case .maintenance(let entry): log.notice("\(name(entry.host)) \(entry.logText)")
        case .mirror(let path, let mirror):
            log.info("the mirror \(path) is \(mirror.map { "\($0.stage)" } ?? "deleted")")
        case .restored: log.notice("every host has said what it runs: VMs of the backup are started now")
        case .wait(let vm, let reason):
            if let reason {
                log.info("'\(vm)': \(reason)", metadata: ["vm": vm, "reason": reason.entry.code])
            }
        case .answer(let request, let answer):
            let verdict = answer.isAccepted ? "accepted" : "refused"
            log.notice(
                "\(request.by) asked to \(request.words) ('\(request.vm)'): \(verdict): \(answer.text)"
            )
        case .redefine(let vm, _):
            log.info("'\(vm)': the pool record follows its live definition", metadata: ["vm": vm])
        case .rename(let vm, let newName):
            log.notice("'\(vm)' runs as '\(newName)' and is renamed", metadata: ["vm": newName])
        case .amend(let vm, let text):
            if let text { log.notice("'\(vm.name)': \(text)", metadata: ["vm": vm.name]) }
        case .homeChange(let host, let change, let isAccepted):
            let deed = words(change.kind)
            log.notice(
                "\(name(host)) \(deed) \(change.uuid)\(isAccepted ? "" : "; another change has come first")"
            )
        case .failure(let failure, _): log.info("\(failure.host) \(failure.cause.words)")
        case .forgetAnswers, .booted, .stallsTaken:
            break
        }
    }

    private func words(_ kind: HomeChange.Kind) -> String {
        switch kind {
        case .protect(let registration): "protects '\(registration.name)'"
        case .release: "releases"
        case .arrival: "has received"
        case .departure: "has seen the departure of"
        case .power(let isOn): isOn ? "has started" : "has stopped"
        case .autostart: "has switched off the autostart of"
        case .lostCheckpoints: "has dropped checkpoints of"
        }
    }

    private func words(_ step: MoveChange) -> String {
        switch step {
        case .begin(let startOrder): "moves to \(name(startOrder.host)) (\(startOrder.orderID))"
        case .renewed(let orderID): "continues to migrate under the new master (\(orderID))"
        case .freed(let orderID): "has migrated, which ends order \(orderID)"
        case .withdrawn(let orderID, let reason): "does not move (\(orderID)): \(reason)"
        case .cleared(let orderID, let text): "nothing is left of its move (\(orderID)): \(text)"
        case .forgotten(let reason): "is not moved: \(reason)"
        }
    }

    /// Logs what this host now does about the record.
    func write(_ role: MasterRole) {
        switch role {
        case .none: log.notice("this host does not act as master")
        case .surveying(let epoch, _):
            log.notice("acting as master in epoch \(epoch): reads the pool record of every host")
        case .takingOver(let epoch):
            log.notice("acting as master in epoch \(epoch): writes the pool record as its own")
        case .acting(let epoch):
            log.notice("acting as master in epoch \(epoch): restarts VMs from now on")
        }
    }
}

extension Maintenance {
    /// What the master has just decided about the host, to follow its name.
    var logText: String {
        if let poolShutdown {
            return poolShutdown.isOverdue
                ? "no longer waits for the pool's VMs to stop" : "shuts down with the pool"
        }
        guard !isOver else { return "returns to service, because its reboot is called off" }
        return mayReboot == true ? "may reboot now" : "must not begin its reboot until the pool is well again"
    }
}
