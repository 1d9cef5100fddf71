import CephAccess
import Config
import Control
import DaemonAPI
import FoundationEssentials
import Health
import Hypervisors
import LinuxPlatform
import ManagerAPI
import PoolModel
import Statefile
import StorageAccess
import Synchronization

/// The measurements of an audit; they change nothing.
///
/// Hosts and addresses come from the daemon's status, because they can change while the manager runs.
final class HostProbes: Sendable {
    private let settings: DaemonSettings
    /// The thread of each libvirt address that is being visited, or was visited last.
    private let visitors = Mutex<[String: PlatformThread]>([:])
    private let visits = Mutex<[String: LibvirtVisit]>([:])

    /// How long the packet probes of one network may take together.
    private static let networkTimeout = TimeSpan.seconds(3)
    private static let cephTimeout = TimeSpan.seconds(6)
    private static let libvirtTimeout = TimeSpan.seconds(10)

    init(_ settings: DaemonSettings) { self.settings = settings }

    /// Blocks for some seconds.
    func measure(_ status: StatusReport, migrationURIs: [String: String]) -> HostAudit {
        var audit = HostAudit()
        var own: OwnPorts?
        do throws(SystemError) { own = try OwnPorts() } catch {
            audit.warnings.append(Condition(.portsUnknown, ["error": "\(error)"]))
        }
        audit.networks = status.networks.map { measure($0, status, own) }
        audit.storage = storage(status.statefile, own)
        let daemon = AdminClient(path: settings.paths.daemonSocket, timeout: .seconds(2))
        if let figures = try? daemon.call(FiguresCommand()) {
            audit.recordDelays(figures, timing: status.timing)
        }
        audit.warnings += status.warnings
        audit.utcOffsets = LocalTime.seasonalOffsets()
        audit.mirrorObstacle = BoundedCall.within(.seconds(5)) { DRBD.obstacle } ?? "LVM does not answer"
        examineCeph(status, own, into: &audit)
        audit.libvirt = libvirt(migrationURIs.filter { status.members.contains($0.key) })
        return audit
    }

    private func measure(_ report: NetworkReport, _ status: StatusReport, _ own: OwnPorts?)
        -> HostAudit.Network
    {
        var network = HostAudit.Network()
        network.name = report.name
        guard let bind = SocketAddress(report.bind, defaultPort: 0) else { return network }
        let interface = own?.port(having: bind.bytes)
        let configured = report.interfaces.keys.sorted()
        network.ports = (interface.map { [$0] } ?? configured).flatMap { PhysicalPorts.below($0) }
        network.mtu = interface.flatMap(PacketSizeProbe.mtu)
        network.neededMTU = HostAudit.heartbeatBytes + 8 + (bind.family == 4 ? 20 : 40)
        let deadline = BootClock().now() + HostProbes.networkTimeout
        for peer in status.hosts.filter({ !$0.isOwn && status.members.contains($0.name) }).map(\.name) {
            guard let age = report.heartbeatAgesMilliseconds[peer],
                age <= status.timing.networkTimeoutMilliseconds
            else {
                network.unheard.append(peer)
                continue
            }
            let address = report.peers?[peer].flatMap { SocketAddress($0, defaultPort: 0) }
            guard let address, BootClock().now() < deadline else {
                network.unmeasured.append(peer)
                continue
            }
            switch PacketSizeProbe.send(HostAudit.heartbeatBytes, to: address, from: bind) {
            case .passes: break
            case .tooLarge: network.narrow.append(peer)
            case .silent: network.unmeasured.append(peer)
            }
        }
        return network
    }

    private func storage(_ report: StatefileReport, _ own: OwnPorts?) -> HostAudit.Storage {
        var storage = HostAudit.Storage()
        storage.transport = report.transport ?? ""
        storage.failedPaths = report.paths.filter { $0.state == .failed }.map(\.name)
        storage.longestMilliseconds =
            (report.paths.compactMap(\.longestLatencyMicroseconds).max() ?? 0) / 1000
        storage.deadlineMilliseconds = settings.timing.derived.ioDeadline.inMilliseconds
        let address = try? StatefileAddress(report.path)
        switch address {
        case .iscsi, .nfs: storage.pathCount = address?.servers.count
        case .path(let path):
            // Skip a statefile that is not live, because a look at a file on a dead server would hang.
            guard report.isLive else { break }
            let stack = BlockStack()
            storage.pathCount = stack.pathCount(path)
            if storage.transport == "block", !stack.isMultipath(path) { storage.pathCount = 1 }
        case .rados, nil: break
        }
        let interfaces = own?.interfaces(towards: address?.servers ?? []) ?? []
        storage.ports = Set(interfaces.flatMap { PhysicalPorts.below($0) }).sorted()
        return storage
    }

    private func examineCeph(_ status: StatusReport, _ own: OwnPorts?, into audit: inout HostAudit) {
        guard let place = try? StatefileAddress(status.statefile.path) else { return }
        if status.statefile.isLive, let obstacle = StatefileSource(place).cephObstacle {
            audit.warnings.append(Condition(.cephLock, ["reason": obstacle]))
        }
        guard case .rados(let address) = place else { return }
        let survey: CephPoolSurvey.Answer
        do throws(CephError) {
            survey = try CephPoolSurvey(login: address.login, pool: address.pool)
                .run(until: BootClock().now() + HostProbes.cephTimeout)
        } catch {
            audit.warnings.append(Condition(.cephAccess, ["error": error.description]))
            return
        }
        var copies = HostAudit.CephCopies()
        copies.pool = address.pool
        copies.size = survey.size
        copies.minSize = survey.minSize
        copies.runsOSD = survey.osdAddresses.compactMap { SocketAddress($0, defaultPort: 1) }
            .contains { own == nil || own?.port(having: $0.bytes) != nil }
        audit.ceph = copies
        // Judge only a host with an OSD: if an OSD elsewhere is lost, all members live on under [LEASE-A].
        guard copies.runsOSD else { return }
        let cover = StallCover(
            .rados,
            timing: settings.timing.choice,
            majorityLease: .milliseconds(status.timing.majorityLeaseMilliseconds ?? 0),
            hostCount: status.members.isEmpty ? status.hosts.count : status.members.count,
            extra: .milliseconds((survey.graceSeconds - CephPoolSurvey.usualGraceSeconds) * 1000)
        )
        if !cover.isEnough, status.members.count != 1 {
            audit.warnings.removeAll { $0.code == .storageStall }
            audit.warnings.append(Condition(.storageStall, ["reason": "\(cover)"]))
        }
    }

    /// The part of the audit that needs no call to libvirtd.
    static func libvirtFiles() -> HostAudit.Libvirt {
        var libvirt = HostAudit.Libvirt()
        libvirt.daemon = .local
        if SELinux.isEnforcing {
            if !SELinux.hasPolicyModule { libvirt.lacksPolicyModule = true }
            if SELinux.isOff(SELinux.nfsBoolean), OwnMounts.read() != nil {
                libvirt.disabledBoolean = SELinux.nfsBoolean
            }
        }
        if !OwnProcess.mayExecute(StartHook.path) {
            libvirt.hookError = "its file is missing or not executable"
        }
        libvirt.startsGuestsAtBoot = ["/etc/default/libvirt-guests", "/etc/sysconfig/libvirt-guests"].first {
            let lines = String(decoding: (try? SmallFile.read($0)) ?? [], as: UTF8.self).split(
                separator: "\n"
            )
            return lines.last { $0.hasPrefix("ON_BOOT=") }?.filter { !"\"' ".contains($0) } == "ON_BOOT=start"
        }
        return libvirt
    }

    private func libvirt(_ peers: [String: String]) -> HostAudit.Libvirt {
        var libvirt = HostProbes.libvirtFiles()
        let seen = visit(Set(peers.values).union([settings.manager.libvirtURI]))
        let silence = LibvirtVisit.failed("no answer within \(HostProbes.libvirtTimeout)")
        var ownUUID: String?
        switch seen[settings.manager.libvirtURI] ?? silence {
        case .answered(let uuid, let autostarted, let hookError):
            ownUUID = uuid
            libvirt.autostarted = autostarted
            libvirt.hookError = libvirt.hookError ?? hookError
        case .failed(let reason): libvirt.error = reason
        }
        for (peer, uri) in peers {
            switch seen[uri] ?? silence {
            case .answered(let uuid?, _, _) where uuid == ownUUID:
                libvirt.unreachable[peer] = "libvirt at \(uri) has the same host UUID, \(uuid)"
            case .answered: break
            case .failed(let reason): libvirt.unreachable[peer] = reason
            }
        }
        return libvirt
    }

    /// Visits all addresses at once; one that still hangs since an earlier audit gets no second thread.
    private func visit(_ uris: Set<String>) -> [String: LibvirtVisit] {
        for uri in uris {
            if let former = visitors.withLock({ $0[uri] }) {
                guard visits.withLock({ $0.removeValue(forKey: uri) }) != nil else { continue }
                former.join()
            }
            let thread = try? PlatformThread.start(name: "hf-visit") { [self] in
                var visit = LibvirtVisit(uri: uri, probesHook: uri == settings.manager.libvirtURI)
                if case .failed = visit, uri.hasPrefix(SSHKeys.uriPrefix) {
                    // Try again shortly, because the keys of a host that has just joined may not have
                    // arrived.
                    BootClock().sleep(until: BootClock().now() + .seconds(3))
                    visit = LibvirtVisit(uri: uri, probesHook: false)
                }
                visits.withLock { $0[uri] = visit }
            }
            visitors.withLock { $0[uri] = thread }
        }
        let clock = BootClock()
        let deadline = clock.now() + HostProbes.libvirtTimeout
        while clock.now() < deadline, !uris.isSubset(of: visits.withLock { Set($0.keys) }) {
            clock.sleep(until: clock.now() + .milliseconds(50))
        }
        return visits.withLock { $0 }
    }
}
