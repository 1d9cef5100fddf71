package import LivesetEngine
package import SimulatorScenarios

/// The clause coverage of random seeds and of directed templates.
package struct CoverageTable: Sendable {
    /// Runs of swarm seeds.
    package var seeds: ClauseCoverage
    /// Runs of templates.
    package private(set) var templates = ClauseCoverage()
    /// The failures of templates; a correct engine has none.
    package private(set) var failures: [String] = []

    /// What `seeds` reached, and no template yet.
    package init(seeds: ClauseCoverage = ClauseCoverage()) { self.seeds = seeds }

    /// Plays every template with `seedsEach` seeds, and with up to `limit` while a clause is unreached.
    package mutating func playTemplates(seedsEach: Int, limit: Int) {
        for seed in 1...max(1, limit) {
            if seed > seedsEach, unreached.isEmpty { break }
            for template in Template.all {
                let outcome = template.run(seed: UInt64(seed))
                templates.add(outcome.reached)
                if let failure = outcome.failure { failures.append("\(template.name): \(failure)") }
            }
        }
    }

    /// The clauses that neither reached.
    package var unreached: [Clause] { seeds.unreached.filter { templates.count(of: $0) == 0 } }

    /// How many clauses were reached, in percent, rounded down.
    package var percent: Int { 100 * (Clause.allCases.count - unreached.count) / Clause.allCases.count }

    /// Lists how many seeds and templates reached each clause, least covered first.
    package var text: String {
        func key(_ clause: Clause) -> (Int, Int, UInt8) {
            let seeds = seeds.count(of: clause)
            return (seeds == 0 && templates.count(of: clause) == 0 ? 0 : 1, seeds, clause.rawValue)
        }
        let lines = Clause.allCases.sorted { key($0) < key($1) }.map { clause in
            cell(seeds.count(of: clause)) + cell(templates.count(of: clause)) + "  " + clause.words
        }
        let reached = Clause.allCases.count - unreached.count
        return "  seeds  templ.  clause (\(reached) of \(Clause.allCases.count) reached: \(percent) %, "
            + "\(seeds.runCount) seeds, \(templates.runCount) runs of templates)\n"
            + lines.joined(separator: "\n") + "\n"
    }

    private func cell(_ count: Int) -> String {
        String(repeating: " ", count: max(1, 7 - "\(count)".count)) + "\(count)"
    }
}
