import FailoverPlanner
import FoundationEssentials
import ManagerAPI
import Testing

@testable import holdfast

@Suite("XAPI's records as the planner's input")
struct XAPIPlanTests {
    /// Two hosts with 10 GiB for VMs; each runs a protected VM of 6 GiB, on shared storage and one network.
    private static let pool = """
        {"host": {"h1": {"uuid": "1", "name_label": "one", "enabled": true, "metrics": "m",
                         "memory_overhead": "1073741824", "control_domain": "dom0"},
                  "h2": {"uuid": "2", "name_label": "two", "enabled": true, "metrics": "m",
                         "memory_overhead": "1073741824", "control_domain": "dom0"}},
         "host_metrics": {"m": {"live": true, "memory_total": "12884901888"}},
         "VM": {"dom0": {"uuid": "0", "is_control_domain": true, "memory_static_max": 1073741824},
                "old": {"uuid": "3", "name_label": "template", "is_a_template": true},
                "a": {"uuid": "4", "name_label": "db", "resident_on": "h1", "power_state": "Running",
                      "ha_restart_priority": "restart", "ha_always_run": true,
                      "memory_static_max": "6442450944", "VBDs": ["disk", "cd"], "VIFs": ["vif"]},
                "b": {"uuid": "5", "name_label": "web", "resident_on": "h2", "power_state": "Running",
                      "ha_restart_priority": "restart", "ha_always_run": true,
                      "memory_static_max": "6442450944"}},
         "VBD": {"disk": {"VDI": "root", "type": "Disk"}, "cd": {"type": "CD", "empty": true}},
         "VDI": {"root": {"name_label": "root", "SR": "sr"}},
         "SR": {"sr": {"name_label": "array", "shared": true, "PBDs": ["p1", "p2"]}},
         "PBD": {"p1": {"host": "h1", "currently_attached": true},
                 "p2": {"currently_attached": true, "host": "h2"}},
         "VIF": {"vif": {"network": "lan"}},
         "network": {"lan": {"name_label": "lan", "PIFs": ["e1", "e2"]}},
         "PIF": {"e1": {"host": "h1", "bond_slave_of": "OpaqueRef:NULL"},
                 "e2": {"bond_slave_of": "OpaqueRef:NULL", "host": "h2"}}}
        """

    private func answer(replacing old: String = "", with new: String = "") throws -> PoolAnswer {
        let text = old.isEmpty ? XAPIPlanTests.pool : XAPIPlanTests.pool.replacing(old, with: new)
        let tables = try JSONDecoder().decode([String: [String: XAPIValue]].self, from: Data(text.utf8))
        return try PoolQuestion(XAPIRecords(tables: tables).savedPool, failing: []).answer(failures: 1)
    }

    @Test func theHostTheVMAndTheMissingMemoryAreNamed() throws {
        let answer = try answer()
        let breach = try #require(answer.breach)
        #expect(!answer.planExists && answer.notAgile.isEmpty)
        #expect([["one", "db"], ["two", "web"]].contains(breach.hosts + breach.vms))
        #expect(breach.missingBytes == 2 << 30)
        #expect(try self.answer(replacing: "12884901888", with: "\(14 << 30)").planExists)
    }

    @Test(arguments: [
        (#""VIFs""#, #""VGPUs": ["g"], "VIFs""#, "it has a virtual GPU"),
        (#""VIFs""#, #""VUSBs": ["u"], "VIFs""#, "it has a USB device"),
        (#""shared": true"#, #""shared": false"#, "its disk 'root' is on SR 'array', which is not shared"),
        (#"true, "host": "h2""#, #"false, "host": "h2""#, "SR 'array', which is not attached on two"),
        (#""e1": {"#, #""e1": {"sriov_logical_PIF_of": ["s"], "#, "its network 'lan' uses SR-IOV"),
        (#"["e1", "e2"]"#, #"["e1"]"#, "its network 'lan' has no interface on two"),
        (#"NULL", "host""#, #"bond", "host""#, "its network 'lan' has no interface on two"),
    ])
    func aVMThatIsNotAgileHasItsReason(old: String, new: String, reason: String) throws {
        let answer = try answer(replacing: old, with: new)
        #expect(answer.notAgile == ["db"])
        #expect(answer.reasons["db"]?.contains(reason) == true, "\(answer.reasons)")
    }
}
