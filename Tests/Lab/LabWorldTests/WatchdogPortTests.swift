import LinuxPlatform
import NodeRuntime
import PoolModel
import Testing

@testable import LabWorld
@testable import LivesetEngine

@Suite(
    "The daemon's side of a watchdog, on the lab's device file",
    .enabled(if: Programs.canServe),
    .serialized
)
struct WatchdogPortTests {
    private final class Sleeper: LoopWaker { func wake() {} }

    private func port(_ path: String, _ inherited: consuming WatchdogDevice? = nil)
        -> LinuxWatchdogPort
    {
        LinuxWatchdogPort(
            path: path,
            allowSoftdog: false,
            report: WatchdogReport(bridge: Sleeper()),
            inherited: inherited
        )
    }

    @Test(
        "an inherited device counts with its old W until another is set, and with that afterwards [LEASE-G]"
    )
    func inherited() throws {
        let lab = try DiskLab("wp")
        _ = try lab.bench("hardware", "lab1")
        let path = lab.plan.directory + "/lab1/dev/watchdog"
        let former = try WatchdogDevice.open(path, timeout: .seconds(15), allowSoftdog: false)
        let kept = try Descriptor(owning: former.release()).duplicate()
        let device = try WatchdogDevice.adopt(kept, path: path)
        let before = device.timeout
        let isOldW = device.timeout(askedFor: .seconds(15)) == .seconds(15)
        let asFaster = device.timeout(askedFor: .seconds(2))
        #expect(before == .seconds(15) && isOldW && asFaster == .seconds(15))

        var port = port(path, device)
        let set = port.open(timeout: .seconds(12))
        #expect(set == .opened(readBack: .seconds(12)))
        // More than the device takes: it goes on with what it has.
        let refused = port.open(timeout: .seconds(70_000))
        #expect(refused == .opened(readBack: .seconds(12)))
        let end = port.disarm(DisarmPermit(.left))
        #expect(end == .disarmed)
    }
}
