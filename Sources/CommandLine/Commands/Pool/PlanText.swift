import DaemonAPI
import Health
import ManagerAPI

/// The planner's answer as text.
struct PlanText {
    let answer: PoolAnswer
    let failed: [String]
    let ink: Ink

    var text: String {
        ([verdict, tolerance] + assignments + refusals + Self.racksAndRules(answer, ink) + explanation)
            .joined(separator: "\n")
    }

    static func racksAndRules(_ answer: PoolAnswer, _ ink: Ink) -> [String] {
        let racks = (answer.rackLosses ?? [:]).sorted { $0.key < $1.key }
        let large = answer.largeRacks ?? []
        let safe = racks.filter(\.value.isEmpty).map(\.key).filter { !large.contains($0) }
        return
            (safe.isEmpty ? [] : ["racks that it can lose, one at a time: \(safe.joined(separator: ", "))"])
            + racks.filter { !$0.value.isEmpty }.map { rack, vms in
                let more = vms.count > 8 ? " and \(vms.count - 8) more" : ""
                return ink.warning("~ ")
                    + "if the rack \(rack) fails, \(vms.prefix(8).joined(separator: ", "))\(more) would stay down"
            }
            + large.map { ink.warning("~ ") + Condition(.rackTooLarge, ["rack": $0]).journalText }
            + (answer.brokenRules ?? []).map { ink.warning("! ") + $0.text }
    }

    private var verdict: String {
        let gone = failed.isEmpty ? "" : " once \(failed.joined(separator: ", ")) failed"
        let words =
            switch answer.failures {
            case 0: "every protected VM has a place\(gone)"
            case 1: "the pool tolerates 1 more host failure\(gone)"
            default: "the pool tolerates \(answer.failures) more host failures\(gone)"
            }
        guard answer.planExists else { return ink.verdict(false, "no, it is not true that " + words) }
        let lost = answer.notRestartable.joined(separator: ", ")
        return ink.verdict(
            true,
            "yes: " + words + (lost.isEmpty ? "" : ", except for VMs bound to one host: \(lost)")
        )
    }

    private var tolerance: String {
        let most =
            answer.holdsNow
            ? "the most failures that the pool tolerates: \(answer.maxFailures)"
            : "the most failures that the pool tolerates: 0; a protected VM already has no place"
        guard let after = answer.maxFailuresAfter else { return most }
        return most + "; after \(failed.joined(separator: ", ")): \(after) more"
    }

    private var assignments: [String] {
        answer.assignments.sorted { $0.key < $1.key }.map { "  start \(ink.strong($0.key)) on \($0.value)" }
    }

    private var refusals: [String] {
        let lost = answer.notRestartable.map { vm in
            ink.bad("  ! ") + "no place for \(vm): \(answer.reasons[vm] ?? "no reason is known")"
        }
        let bound = answer.notAgile.filter { !answer.notRestartable.contains($0) }.map { vm in
            ink.warning("  ~ ") + "\(vm): \(answer.reasons[vm] ?? "it is not agile")"
        }
        return lost + bound
    }

    private var explanation: [String] {
        guard let breach = answer.breach else { return [unbreakable] }
        guard breach.isProven else {
            return [
                "\(breach.occasion): the search reached its limit without an answer, so this counts as not possible"
            ]
        }
        var lines = ["what breaks it \(breach.occasion): " + breach.message]
        lines += breach.remedies.map { "  what would help: \($0)" }
        return lines
    }

    private var unbreakable: String {
        guard answer.planExists else {
            return "only \(answer.maxFailuresAfter ?? answer.maxFailures) hosts are left that could fail"
        }
        return answer.notAgile.isEmpty
            ? "nothing breaks it: no VM is protected"
            : "nothing breaks it: every protected VM is bound to one host, and goes down with that host"
    }
}
