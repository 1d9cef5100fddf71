import LabPlatform
import LabWorld

/// The program that started a storm with `--caller-faults`; it plays the faults that the storm chooses.
///
/// The storm prints a request, and reads one line as the answer. A caller that fails closes the pipe.
///
/// | request | the caller | its answer |
/// |---|---|---|
/// | `? strike FAULT HOST SEED` | plays the fault until it is to be repaired | the hosts that may be reset |
/// | `? check` | checks its guests after the repair | an empty line |
final class StormCaller {
    private let faults: [String]
    private var random: StormGenerator
    private let answers = LineConnection(LabDescriptor(duplicating: 0))

    init(faults: [String], seed: UInt64) {
        self.faults = faults
        random = StormGenerator(seed: seed)
    }

    /// Draws a fault, a host and a seed for the details, and returns when the caller has played it.
    func strike(_ drill: LabDrill) throws(LabError) -> Blow {
        let hosts = drill.plan.hostNames
        let fault = faults[Int.random(in: faults.indices, using: &random)]
        let name = "\(fault) \(hosts[Int.random(in: hosts.indices, using: &random)])"
        let answer = try ask("strike \(name) \(random.next())", drill).split(separator: " ")
        let numbers = hosts.indices.filter { answer.contains(hosts[$0][...]) }.map { $0 + 1 }
        return Blow(faults: [], seconds: 0, mayEndOnly: Set(numbers), name: name)
    }

    func check(_ drill: LabDrill) throws(LabError) {
        _ = try ask("check", drill)
    }

    private func ask(_ request: String, _ drill: LabDrill) throws(LabError) -> String {
        Terminal.say("? \(request)")
        while !answers.isClosed {
            let answer = answers.receiveLine(milliseconds: 2000)
            try drill.step()
            if let answer { return answer }
        }
        throw LabError("the caller failed at '\(request)'")
    }
}
