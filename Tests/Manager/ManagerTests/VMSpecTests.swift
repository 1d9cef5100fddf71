import FoundationEssentials
import Testing

@testable import ManagerAPI
@testable import ManagerCore

@Suite("The settings of a VM")
struct VMSpecTests {
    /// A value other than the default for every key.
    private static let texts = [
        "ha-restart-priority": "best-effort", "order": "-1", "start-delay": "30s", "memory": "4096MiB",
        "on-guest-shutdown": "stay-off", "devices": "wan,gpu", "agile": "false",
        "ready": "agent", "ready-timeout": "20s", "guest-heartbeat": "40s", "restart-budget": "5",
        "on-host-shutdown": "wait", "on-guest-storage-loss": "wait",
        "hook-provides-disks": "true",
    ]

    @Test("every setting reads back as it was written, and an empty text returns it to its default")
    func table() throws {
        #expect(Set(VMSpec.keys) == Set(Self.texts.keys))
        for (key, text) in Self.texts {
            #expect(try VMSpec().applying([key: text]).changedTexts == [key: text])
        }
        let empty = Self.texts.mapValues { _ in "" }.filter { $0.key != "memory" }
        #expect(try VMSpec().applying(Self.texts).applying(empty).changedTexts == ["memory": "4096MiB"])
    }

    @Test(
        "a wrong setting is refused with its key",
        arguments: [
            "colour=red", "order=-2", "order=x", "start-delay=1h", "memory=", "memory=0", "ready=ping",
            "guest-heartbeat=9s", "on-guest-storage-loss=0", "early-start=yes", "agile=no",
        ]
    )
    func wrong(setting: String) {
        let parts = setting.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
        let error = #expect(throws: SettingError.self) { try VMSpec().applying([parts[0]: parts[1]]) }
        #expect(error?.description.contains(parts[0]) == true)
    }

    @Test("a spec comes unchanged through registration, record, export and import")
    func travels() throws {
        let spec = try VMSpec().applying(Self.texts)
        var request = Registration(name: "db", spec: spec, definition: "x")
        request.needs = GuestNeeds()
        request.needs?.uuid = "u"
        var (first, second) = (PoolFixture(), PoolFixture())
        var (one, other) = (RestartDecider(), RestartDecider())
        #expect(first.ask(request, with: &one)?.isAccepted == true)
        let stored = try JSONDecoder().decode(PoolRecord.self, from: JSONEncoder().encode(first.record))
        #expect(stored == first.record)
        let backup = try JSONDecoder().decode(PoolBackup.self, from: JSONEncoder().encode(PoolBackup(stored)))
        second.ask(backup, with: &other)
        #expect(second.record.vm("db")?.spec == spec)
    }

    @Test("two operators who set different keys at the same time both get their way")
    func concurrent() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", with: &decider)
        for (row, settings) in [["ready-timeout": "20s"], ["restart-budget": "5", "order": "2"]].enumerated()
        {
            let change = VMSettingsChange(name: "db", settings: settings)
            pool.reports[row]?.requests = [HostRequest(id: "r\(row)", by: "me", kind: change)]
        }
        pool.decide(&decider)
        let texts = pool.record.vm("db")?.spec.changedTexts ?? [:]
        #expect(["ready-timeout", "restart-budget", "order"].map { texts[$0] } == ["20s", "5", "2"])
    }

    @Test("the hand-written coding leaves no field out")
    func fields() {
        func names(_ value: Any) -> Set<String> {
            Set(Mirror(reflecting: value).children.compactMap(\.label)).subtracting(["spec"])
        }
        let (entry, request) = (
            VMEntry(name: "", memoryMiB: 1, definitionHash: ""),
            Registration(name: "", spec: VMSpec(), definition: "")
        )
        // The groups code themselves side by side, so no name may occur twice.
        let groups: [Any] = [
            entry.spec, entry.desired, entry.preconditions, entry.health, entry.migration, entry.ownership,
            entry.storage,
        ]
        #expect(names(entry).count == VMEntry.CodingKeys.allCases.count + groups.count - 1)
        let keys = groups.flatMap(names) + VMEntry.CodingKeys.allCases.map(\.rawValue)
        #expect(Set(keys).count == keys.count)
        #expect(names(request).count == Registration.CodingKeys.allCases.count)
    }
}
