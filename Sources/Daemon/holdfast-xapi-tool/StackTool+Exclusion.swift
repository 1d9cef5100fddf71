import ByteFormat
import ClusterStack
import Config
import Dom0
import HeartbeatWire
import LinuxPlatform
import MessageAuthentication
import NodeRuntime
import PoolModel
import Statefile
import StatefileLayout

extension StackTool {
    /// `ha_set_excluded`.
    ///
    /// During a shutdown, XAPI answers an error code with a reset. A host that may not leave just stays live.
    func leave() throws -> StackReply {
        let isShuttingDown = Dom0.isShuttingDown
        do { try exclude(whileXAPIActs: !isShuttingDown) } catch let refusal as StackReply
            where isShuttingDown && refusal.code == .invalidHostState
        {
            return StackReply(.success, refusal.text)
        }
        return StackReply(.success)
    }

    /// Issues the tombstone of a host that was disarmed and has stopped its daemon ([DEAD-2], [XAPI-4]).
    ///
    /// XAPI also asks for this in an emergency disable, with VMs running. The coordinator would start them a
    /// second time.
    func exclude(whileXAPIActs: Bool) throws {
        let (header, look) = try read()
        guard look.newest.state == .active else {
            throw StackReply(.invalidPoolState, "the pool is not active, so there is nothing to leave")
        }
        guard let own = header.host(named: settings.host.name), var slot = look.slots[own.row] else {
            throw StackReply(
                .invalidStatefile,
                "this host's state cannot be read from the statefile; the host is not excluded; see 'dumpstatefile'"
            )
        }
        let sign = Dom0.signOfGuests()
        let rule = ExclusionRule(
            own: own,
            view: look.newest,
            mayRunGuests: sign != nil,
            xapiMayAct: whileXAPIActs
        )
        if rule == .guestsMayRun {
            throw StackReply(
                .invalidHostState,
                "VMs may run on this host without a watchdog (\(sign ?? "")), so the host can neither leave nor"
                    + " join the pool; the pool does not restart these VMs; shut them down and try again,"
                    + " or disable and enable HA"
            )
        }
        guard slot.phase != .left else { return }
        if rule == .stillCoordinator {
            // Answer with success, in case systemd did not report a shutdown.
            throw StackReply(
                .success,
                "this host does not leave the pool, because it is still XAPI's coordinator"
            )
        }
        let directory = settings.paths.stateDirectory
        guard case (var record, let binding)? = try IncarnationFile(directory: directory).readBound(),
            record.boot == boot, slot.incarnation.boot == boot, slot.incarnation.number == record.number
        else {
            throw StackReply(
                .invalidHostState,
                "this host has not joined since its boot, so there is nothing to leave"
            )
        }
        record.mark = .spent
        try IncarnationFile(directory: directory, binding: binding).write(record)
        slot = slot.excluded
        var authenticator = HMACAuthenticator(following: keys)
        var device = try settings.statefile.source.device(for: StatefileUse(.readWrite, .rounds))
        _ = try device.open(until: ToolTimeouts.deadline)
        try device.write(slot, to: header, authenticator: &authenticator)
        try? announce(slot, header, &authenticator)
    }

    /// Sends the tombstone as a heartbeat too, so that the peers need not wait for their next round.
    private func announce(_ slot: Slot, _ header: StatefileHeader, _ authenticator: inout HMACAuthenticator)
        throws(SystemError)
    {
        var heartbeat = Heartbeat(sender: slot.owner, incarnation: slot.incarnation)
        // No run reaches this sequence, and this run sends nothing more.
        heartbeat.sequence = 1 << 62
        heartbeat.phase = .left
        heartbeat.epoch = slot.epoch
        heartbeat.certainlyDead = slot.certainlyDead
        let codec = HeartbeatCodec(generation: header.generation, hostCount: header.hostNames.count)
        var buffer = AlignedBuffer(minimumByteCount: codec.largestBytes)
        let count = buffer.withMutableBytes {
            codec.encode(heartbeat, into: &$0, authenticator: &authenticator)
        }
        var transport = try UDPTransport(settings.endpoints(header.hostNames))
        for peer in HostSet(first: codec.hostCount).without(slot.owner) {
            for network in 0..<transport.networkCount {
                buffer.withBytes(in: 0..<count) { _ = transport.send($0, to: peer, over: network) }
            }
        }
    }
}
