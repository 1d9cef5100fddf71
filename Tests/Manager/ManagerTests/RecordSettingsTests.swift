import Config
import FoundationEssentials
import Logging
import ManagerAPI
import ManagerRuntime
import Testing

@testable import ManagerCore

@Suite("The settings that only managers read")
struct RecordSettingsTests {
    private func mail(to address: String) -> String {
        "[alerts.receivers.ops]\ntype = \"mail\"\nfrom = \"pool@x\"\nto = \"\(address)\"\n"
    }

    @Test("every setting comes through export and import, and replaces that of the importing pool")
    func backup() throws {
        var change = PoolSettingsChange([
            "ha-host-failures-to-tolerate": "1", "ha-allow-overcommit": "true", "parallel-starts": "5",
            "parallel-moves": "3",
            "stop-grace": "9s", "migration-limit": "8s", "guest-state-directory": "/s",
            "on-guest-storage-loss": "wait", "protect-new-vms": "true", "shutdown-limit": "50s",
            "on-uplink-loss": "stay",
            "test-failover-after": "never", "acknowledged-warnings": "softdog",
            "host-crash-window": "off", "mirror-resync-rate": "200", "floating-addresses": "10.0.0.9",
            "shared-devices": "/dev/nbd0,/dev/drbd*", "unprobed-networks": "br0",
        ])
        change.alerts = mail(to: "a@x")
        #expect(Set(change.settings.keys) == Set(RecordSettings.keys))
        var (pool, decider) = (PoolFixture(), RestartDecider())
        func export() throws -> PoolBackup {
            try JSONDecoder().decode(PoolBackup.self, from: JSONEncoder().encode(PoolBackup(pool.record)))
        }
        let empty = try export()
        pool.ask(change, with: &decider)
        let full = try export()
        pool.ask(empty, with: &decider)
        #expect(pool.record.settings.changedTexts.isEmpty)
        pool.record.settings.alerts = ""
        pool.ask(full, with: &decider)
        #expect(
            pool.record.settings.changedTexts == change.settings
                && pool.record.settings.alerts == change.alerts
        )
    }

    @Test("a test failover is answered like the change, and changes nothing")
    func testFailover() {
        var (pool, decider) = (PoolFixture(), RestartDecider())
        for (failures, isAccepted) in [("1", true), ("9", false)] {
            var change = PoolSettingsChange(["ha-host-failures-to-tolerate": failures])
            change.isDryRun = true
            #expect(pool.ask(change, with: &decider)?.isAccepted == isAccepted)
        }
        #expect(pool.record.settings == RecordSettings())
    }

    @Test("alert settings that were made from an older state overwrite nothing")
    func concurrent() {
        var (pool, decider) = (PoolFixture(), RestartDecider())
        var change = PoolSettingsChange()
        (change.alerts, change.formerAlerts) = (mail(to: "a@x"), "")
        #expect(pool.ask(change, with: &decider)?.isAccepted == true)
        (change.alerts, change.settings) = (mail(to: "b@x"), ["stop-grace": "9s"])
        #expect(pool.ask(change, with: &decider)?.text.contains("changed meanwhile") == true)
        #expect(pool.record.settings.alerts == mail(to: "a@x") && pool.record.settings.stopGraceSeconds == 60)
    }

    @Test("a manager that starts without the record has the last valid receivers")
    func restart() throws {
        let directory = FileManager.default.temporaryDirectory.path + "/alerts-\(UUID())"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        func start() -> AlertSettingsStore {
            AlertSettingsStore(
                directory: directory,
                log: Logger(label: "") { _ in SwiftLogNoOpLogHandler() }
            )
        }
        var (store, record) = (start(), RecordSettings())
        var changes: [Bool] = []
        for text in [mail(to: "a@x"), mail(to: "a@x"), mail(to: "nobody")] {
            record.alerts = text
            changes.append(store.update(record))
        }
        var next = start()
        changes.append(next.update(nil))
        #expect(changes == [true, false, false, false])
        #expect([store, next].allSatisfy { $0.settings.receivers.map(\.to) == [["a@x"]] })
        _ = next.update(RecordSettings())
        #expect(start().settings.receivers.isEmpty)
    }
}
