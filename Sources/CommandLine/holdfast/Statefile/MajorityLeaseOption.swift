import ArgumentParser
import PoolModel

/// The option `--majority-lease`, which stands for the setting `timing.majority-lease`.
struct MajorityLeaseOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "How long a majority of the hosts keeps running when the storage stalls and a host is dead; 0 for off.",
            valueName: "seconds"
        )
    )
    var majorityLease = Int(Timing.standardMajorityLease.inSeconds)

    var span: TimeSpan { .seconds(Double(majorityLease)) }

    func validate() throws {
        let longest = Int(Timing.longestMajorityLease.inSeconds)
        guard (0...longest).contains(majorityLease) else {
            throw ValidationError("--majority-lease \(majorityLease) is not between 0 and \(longest) seconds")
        }
    }
}
