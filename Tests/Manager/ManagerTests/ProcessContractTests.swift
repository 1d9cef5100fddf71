import FoundationEssentials
import HypervisorContract
import Hypervisors
import ManagerAPI
import PoolModel
import Testing

/// Two hosts with a guest directory each.
private final class ProcessGround: DriverGround {
    private let directory: String
    private var drivers: [[ProcessDriver]] = [[], []]
    let timeout = DriverTimeouts(.seconds(10))

    init() throws {
        directory = FileManager.default.temporaryDirectory.path + "/holdfast-contract-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    func makeDriver(host: Int) throws -> any HypervisorDriver {
        let driver = ProcessDriver(
            host: "lab\(host + 1)",
            DriverSettings(
                boot: "boot-1",
                directory: directory + "/\(host)",
                guestCgroup: nil,
                totalMiB: 1024
            )
        )
        drivers[host].append(driver)
        return driver
    }

    func definition(_ sample: SampleGuest) -> String? {
        switch sample {
        case .runs: #"{"command": ["/bin/sleep", "600"]}"#
        case .shutsDown: #"{"command": ["/bin/true"]}"#
        case .crashes: #"{"command": ["/bin/sh", "-c", "kill -SEGV $$"]}"#
        case .impossible: #"{"command": ["/no/such/program"]}"#
        }
    }

    func isExecuting(_ name: String, host: Int) -> Bool {
        drivers[host].flatMap { $0.guests() }.contains { guest in
            guard guest.name == name, let pid = Int32(guest.detail.dropFirst(4)) else { return false }
            let line = (try? String(contentsOfFile: "/proc/\(pid)/cmdline", encoding: .utf8)) ?? ""
            return line.hasPrefix("/bin/sleep")
        }
    }
}

@Suite("The process driver keeps the contract of drivers", .serialized)
struct ProcessContractTests {
    @Test("clause", arguments: DriverContract.allCases)
    func clause(_ clause: DriverContract) throws {
        #expect(try clause.violations(on: ProcessGround()) == [])
    }
}
