import SimulatorScenarios
import SlowSuites
import Testing

@Suite(
    "Hosts without power, and what waits for them in the kernel",
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
struct DeadPeerTests {
    /// The scenario itself is played with all that once broke a promise.
    @Test("with the send buffers of ordinary sockets the dead half of a pool has living hosts fenced")
    func ordinaryBuffers() throws {
        let text = try ScenarioFolder.text(of: "Tests/Scenarios/found/64-half-without-power.scenario")
        let former = text.replacing("seed 1\n", with: "seed 1\nnetwork-send-room no\n")
        let playback = try Scenario(text: former, file: "ordinary buffers").play()
        #expect(playback.failure?.contains("expected nobody fences") == true)
    }
}
