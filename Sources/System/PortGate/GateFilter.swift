import CBPF
package import LinuxPlatform
package import PoolModel
import Synchronization

/// The gate's BPF program, which lets packets out of each port until an instant ([GATE-2]).
///
/// The fence loop calls `open`, and one other thread everything else. Use it only in a network namespace
/// whose ports may be closed.
package final class GateFilter: Sendable {
    /// The SO_MARK of the sockets whose packets always pass.
    package static let mark = UInt32(HF_GATE_MARK)

    /// The address of the program's state, which stays mapped for ever; 0 before `load` or `adopt`.
    private let address = Atomic<UInt>(0)
    private let program = Mutex<(descriptor: Int32, id: UInt32)?>(nil)
    private let newest = Atomic<Int64>(.min)

    /// Adopts the program that an earlier daemon has left on one of `ports`, with its deadline.
    package init(adoptingFrom ports: [Port]) {
        var gate = unsafe hf_gate()
        // The call fills in `gate`.
        guard let id = ports.lazy.map({ hf_gate_on($0.index) }).first(where: { $0 != 0 }),
            unsafe hf_gate_adopt(id, &gate) == 0
        else { return }
        newest.store(unsafe gate.state.pointee.lease_end, ordering: .relaxed)
        unsafe take(gate)
    }

    package var isLoaded: Bool { address.load(ordering: .acquiring) != 0 }

    /// Loads the program, unless this process has one.
    ///
    /// It is closed until the next `open`.
    package func load() throws(SystemError) {
        guard !isLoaded else { return }
        var gate = unsafe hf_gate()
        let result = unsafe hf_gate_load(gateObject, gateObject.count, &gate)
        guard result == 0 else {
            throw SystemError(call: "bpf", subject: "the gate's program", code: -result)
        }
        unsafe take(gate)
    }

    private func take(_ gate: hf_gate) {
        let known = unsafe (gate.program, gate.id)
        program.withLock { $0 = known }
        address.store(unsafe UInt(bitPattern: gate.state), ordering: .releasing)
    }

    // Each field is one aligned word, which the kernel reads or writes whole.
    private var state: UnsafeMutablePointer<hf_gate_state>? {
        unsafe UnsafeMutablePointer(bitPattern: address.load(ordering: .acquiring))
    }

    // MARK: The deadline

    /// Lets packets out until `end`; it neither blocks nor allocates.
    package func open(until end: MonotonicInstant) {
        if let state = unsafe state {
            unsafe state.pointee.deadline =
                end == .distantFuture ? .max : BootClock().kernelTime(notAfter: end)
            unsafe state.pointee.lease_end = end.nanoseconds
        }
        newest.store(end.nanoseconds, ordering: .releasing)
    }

    /// The instant that `open` was given last, also by an earlier daemon; nil before the first.
    package var deadline: MonotonicInstant? {
        let end = newest.load(ordering: .acquiring)
        return end == .min ? nil : MonotonicInstant(nanoseconds: end)
    }

    /// Whether the program has a deadline, without which it would close a port at once.
    package var hasDeadline: Bool { unsafe state?.pointee.deadline ?? 0 != 0 }

    /// Also keeps the gate closed from now until `end`, for a test.
    package func close(until end: MonotonicInstant) {
        unsafe state?.pointee.test_end = BootClock().kernelTime(notAfter: end)
    }

    /// Whether a marked packet has reached a port.
    package var hasSeenMark: Bool { unsafe state?.pointee.has_seen_mark ?? 0 != 0 }

    // MARK: Ports

    /// Lets out link traffic from the first 32 MAC addresses, and replies from the first 4 ports.
    package func exempt(addresses: [UInt64], sshPorts: [UInt16]) {
        guard let state = unsafe state else { return }
        func fill<Word: FixedWidthInteger>(_ bytes: UnsafeMutableRawBufferPointer, _ words: [Word]) {
            let room = unsafe bytes.bindMemory(to: Word.self)
            for index in room.indices { unsafe room[index] = index < words.count ? words[index] : 0 }
        }
        unsafe withUnsafeMutableBytes(of: &state.pointee.addresses) { unsafe fill($0, addresses) }
        unsafe withUnsafeMutableBytes(of: &state.pointee.ssh_ports) {
            unsafe fill($0, sshPorts.map(UInt32.init))
        }
    }

    /// Attaches the loaded program to `port`, and returns whether it was there already.
    package func cover(_ port: Port) throws(SystemError) -> Bool {
        guard let (descriptor, id) = program.withLock({ $0 }) else {
            preconditionFailure("it is loaded first")
        }
        let present = hf_gate_on(port.index)
        guard present != id else { return true }
        if present != 0 { hf_gate_detach(present, port.index) }
        var gate = unsafe hf_gate(program: descriptor, id: id, state: nil)
        let error = SystemError(
            call: "attach",
            subject: port.name,
            code: unsafe -hf_gate_attach(&gate, port.index)
        )
        guard error.code == 0 || error.name == "ENODEV" else { throw error }
        return false
    }

    package func uncover(_ port: Port) {
        let present = hf_gate_on(port.index)
        if present != 0 { hf_gate_detach(present, port.index) }
    }
}
