import Glibc
import LinuxPlatform
import PoolModel

/// One host of a network in which silence is measured; Benchmarks/silence.sh starts one in each namespace.
///
/// It sends heartbeats when `holdfastd` does, to all its peers, over the sockets of `holdfastd`. At the end
/// it prints how long it did not hear each of them, and what it could not send.
///
/// Exit status: 0 measured, 2 it could not.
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
