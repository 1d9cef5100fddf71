#if HOLDFAST_MUTANTS
    /// The run that is known to catch a mutant.
    package enum Catcher: Equatable, Sendable {
        /// A variant of a template.
        case template(String, seed: UInt64)
        /// A swarm seed.
        case swarm(hosts: Int, seed: UInt64)
        /// A swarm of three hosts with managers, and mostly their faults.
        case managers(seed: UInt64)
        /// A swarm of three hosts whose operator works by hand during faults.
        case byHand(seed: UInt64)
        /// A swarm of three hosts, one of which misses a recovery.
        case missedRecovery(seed: UInt64)
        /// The complete search, which `holdfast-sim exhaust --mutants` runs.
        case search
        /// No run, because the mutant is equivalent; mutants.md proves this under the mutant's name.
        case equivalent

        /// The text for the table in docs/internals/mutants.md.
        package var words: String {
            switch self {
            case .template(let name, let seed): "`\(name)` \(seed)"
            case .swarm(let hosts, let seed): "swarm of \(hosts), seed \(seed)"
            case .managers(let seed): "swarm with managers, seed \(seed)"
            case .byHand(let seed): "swarm by hand, seed \(seed)"
            case .missedRecovery(let seed): "swarm of missed recoveries, seed \(seed)"
            case .search: "the complete search"
            case .equivalent: "equivalent, see below"
            }
        }
    }
#endif
