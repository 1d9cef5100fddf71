import Config
import Testing

@testable import Commands

@Suite("pool versions")
struct PoolVersionsTests {
    private func waiting(level: Int, _ hosts: [(String?, Int?)]) -> [String] {
        let list = hosts.enumerated().map {
            VersionsReport.Host(name: "lab\($0 + 1)", isMember: true, version: $1.0, featureLevel: $1.1)
        }
        return PoolVersions.waiting(VersionsReport(featureLevel: level, newestVersion: "0.2.0", hosts: list))
    }

    @Test("it names the hosts that an upgrade and a feature level wait for")
    func names() {
        let lines = waiting(level: 1, [("0.2.0", 2), ("0.1.0", 1), (nil, 1), (nil, nil)])
        #expect(lines.count == 2 && lines.allSatisfy { $0.contains("lab2, lab3") && !$0.contains("lab4") })
        #expect(
            waiting(level: 1, [("0.2.0", 2), ("0.2.0", 2)]) == [
                "feature level 2 waits for every member to reach the statefile"
            ]
        )
        #expect(waiting(level: 2, [("0.2.0", 2), ("0.2.0", 2)]).isEmpty)
    }
}
