import Glibc
import LinuxPlatform
import PoolModel

/// One host in a measurement of heartbeat gaps.
///
/// Benchmarks/silence.sh starts one in each namespace. It sends heartbeats to all peers with the schedule and
/// socket code of `holdfastd`. At the end it prints each peer's longest silence and the number of failed
/// sends.
///
/// The exit status is 0 on success and 2 on failure.
@main
struct SilenceCheck {
    static func main() {
        guard let plan = MeasuringPlan(CommandLine.arguments.dropFirst()) else {
            print(MeasuringPlan.usage)
            exit(2)
        }
        do throws(SystemError) {
            var host = try MeasuringHost(plan)
            host.run()
            exit(0)
        } catch {
            print("holdfast-silence-check: \(error)")
            exit(2)
        }
    }
}
