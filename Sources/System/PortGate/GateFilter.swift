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
    private let program = Mutex<(descriptor: Int32, id: UInt32, owners: Int32)?>(nil)
    /// What the filter's map of owners holds; true stands for the host, and false for a guest.
    private let owners = Mutex<[UInt128: Bool]>([:])
    private let newest = Atomic<Int64>(.min)

    /// Adopts the program that an earlier daemon has left on one of `ports`, with its deadline.
    package init(adoptingFrom ports: [Port]) {
        var gate = unsafe hf_gate()
        // The call fills in `gate`.
        guard let id = ports.lazy.map({ hf_gate_on($0.index) }).first(where: { $0 != 0 }),
            unsafe hf_gate_adopt(id, &gate) == 0
        else { return }
        newest.store(unsafe gate.state.pointee.lease_end, ordering: .relaxed)
        unsafe adopt(gate)
    }

    package var isLoaded: Bool { address.load(ordering: .acquiring) != 0 }

    /// Loads the program, unless this process has one.
    ///
    /// The gate is closed until the next `open`.
    package func load() throws(SystemError) {
        guard !isLoaded else { return }
        var gate = unsafe hf_gate()
        let result = unsafe hf_gate_load(gateObject, gateObject.count, &gate)
        guard result == 0 else {
            throw SystemError(call: "bpf", subject: "the gate's program", code: -result)
        }
        unsafe adopt(gate)
    }

    private func adopt(_ gate: hf_gate) {
        let known = unsafe (gate.program, gate.id, gate.owners)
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

    /// This count grows with each heartbeat that leaves in a way that a closed gate allows.
    package var heartbeatCount: UInt64 { unsafe state?.pointee.heartbeat_count ?? 0 }

    // MARK: Ports

    /// Tells the program the addresses of this host and of its guests, and the first 8 ports of its sshd.
    package func exempt(_ links: Links, sshPorts: [UInt16]) throws(SystemError) {
        guard let state = unsafe state, let map = program.withLock({ $0?.owners }) else { return }
        unsafe withUnsafeMutableBytes(of: &state.pointee.ssh_ports) { bytes in
            let room = unsafe bytes.bindMemory(to: UInt32.self)
            for index in room.indices {
                unsafe room[index] = index < sshPorts.count ? UInt32(sshPorts[index]) : 0
            }
        }
        var known: [UInt128: Bool] = [:]
        for (address, isOwn) in links.macAddresses { known[UInt128.max << 64 | UInt128(address)] = isOwn }
        for address in try PortAddress.all() { known[address.bits] = true }
        guard owners.withLock({ $0 != known }) else { return }
        let items = known.map { bits, isOwn in
            let address = hf_gate_address(high: UInt64(bits >> 64), low: UInt64(truncatingIfNeeded: bits))
            return hf_owner(address: address, owner: UInt8(isOwn ? HF_OF_HOST : HF_OF_GUEST))
        }
        let result = unsafe hf_gate_set_owners(map, items, Int32(items.count))
        guard result == 0 else {
            throw SystemError(call: "bpf", subject: "the host's addresses", code: -result)
        }
        owners.withLock { [known] in $0 = known }
    }

    /// Attaches the loaded program to `port`, and returns whether it was there already.
    package func cover(_ port: Port) throws(SystemError) -> Bool {
        guard let (descriptor, id, owners) = program.withLock({ $0 }) else {
            preconditionFailure("it is loaded first")
        }
        unsafe state?.pointee.is_retired = 0
        let present = hf_gate_on(port.index)
        guard present != id else { return true }
        if present != 0 { hf_gate_detach(present, port.index) }
        var gate = unsafe hf_gate(program: descriptor, id: id, owners: owners, state: nil)
        let result = unsafe hf_gate_attach(&gate, port.index)
        guard result == 0 else { throw SystemError(call: "attach", subject: port.name, code: -result) }
        return false
    }

    /// Removes the program from these interfaces.
    ///
    /// A copy on a port that a container has taken stays open from then on.
    package func uncover(_ interfaces: [Port]) {
        unsafe state?.pointee.is_retired = 1
        for port in interfaces {
            let present = hf_gate_on(port.index)
            if present != 0 { hf_gate_detach(present, port.index) }
        }
    }
}
