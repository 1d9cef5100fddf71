import Testing

@testable import Hypervisors

@Suite("What libvirt's files say while no manager watches")
struct DomainLogTests {
    private static let begun = "starting up libvirt version: 9.0.0"
    private static let sent = ["initiating migration", "shutting down, reason=migrated"]

    /// One line a second, from the second 0 on.
    private func log(_ lines: [String], since: Int64 = 0) -> DomainLog {
        DomainLog(
            text: lines.enumerated().map {
                $1.hasPrefix("-") ? "\($1)\n" : "1970-01-01 00:00:0\($0).500+0000: \($1)\n"
            }.joined(),
            uuid: "own",
            since: since
        )
    }

    @Test("a start that the hook has refused does not hide a migration")
    func refusedStart() {
        #expect(log([Self.begun] + Self.sent + ["shutting down, reason=failed"]) == .migrated)
    }

    @Test("the migration of an earlier run does not count, also if the next start's line is lost")
    func earlierRun() {
        #expect(log(Self.sent + [Self.begun]) == .silent)
        #expect(log(Self.sent, since: 2) == .silent)
    }

    @Test("the run of another domain with the same name neither hides a migration nor is one")
    func namesake() {
        let other = [Self.begun, "-uuid other \\"]
        #expect(log(Self.sent + other + ["shutting down, reason=destroyed"]) == .migrated)
        #expect(log(["shutting down, reason=crashed"] + other + Self.sent) == .ended)
        #expect(log(Self.sent + other + [Self.begun, "-uuid own \\"]) == .silent)
    }

    @Test("a migration is open until the log has an end")
    func outcome() {
        #expect(log([Self.begun, "initiating migration"]) == .migrating)
        #expect(log([Self.begun, "initiating migration", "shutting down, reason=crashed"]) == .ended)
    }
}
