import CLinux
package import PoolModel

/// Pings one address in quick succession, and learns which requests have reached it.
package struct EchoSeries: ~Copyable {
    /// When each request was about to be sent, and whether it was answered.
    package private(set) var requests: [(sentAt: MonotonicInstant, isAnswered: Bool)] = []
    private let socket: Descriptor
    private var isRaw = false
    private var address: hf_address
    private let identifier = UInt16(truncatingIfNeeded: KernelRandom.bits64())

    package init(to target: SocketAddress) throws(SystemError) {
        address = target.native
        let number = unsafe hf_echo_open(address.family, nil, &isRaw)
        guard number >= 0 else { throw SystemError("socket", "a ping to \(target.host)", result: number) }
        socket = Descriptor(owning: number)
    }

    /// Sends a request every 10 ms until `end`, and takes the answers.
    package mutating func run(until end: MonotonicInstant) {
        let clock = BootClock()
        while clock.now() < end, let sequence = UInt16(exactly: requests.count) {
            requests.append((clock.now(), false))
            // The address is only read. A failed send is a missing answer.
            _ = unsafe hf_echo_send(socket.number, &address, identifier, sequence)
            clock.sleep(until: clock.now() + .milliseconds(10))
            var (answered, result): (UInt16, Int32) = (0, 0)
            while result >= 0 {
                result = unsafe hf_echo_receive(
                    socket.number,
                    address.family,
                    isRaw,
                    &address,
                    identifier,
                    &answered
                )
                if result == 1, answered < requests.count { requests[Int(answered)].isAnswered = true }
            }
        }
    }
}
