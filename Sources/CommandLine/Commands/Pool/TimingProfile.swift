import ArgumentParser
import PoolModel

/// The timing profiles by their names in the configuration.
enum TimingProfile: String, ExpressibleByArgument, CaseIterable {
    case conservative
    case `default`
    case fast

    var choice: TimingChoice {
        switch self {
        case .conservative: .conservative
        case .default: .standard
        case .fast: .fast
        }
    }
}
