import CLibvirt
import LinuxPlatform
import PoolModel
import Synchronization

/// libvirt's event loop, of which a process has one.
///
/// It carries keepalive messages and events of all connections; without it a libvirtd that hangs is never
/// noticed.
enum LibvirtEvents {
    private static let isRunning = Mutex(false)

    /// Starts the loop on a thread of its own unless it runs; it never ends.
    static func begin() throws(LibvirtError) {
        let outcome: LibvirtError? = isRunning.withLock { isRunning -> LibvirtError? in
            guard !isRunning else { return nil }
            guard virInitialize() == 0 else { return LibvirtError.last("virInitialize") }
            hf_libvirt_be_quiet()
            guard virEventRegisterDefaultImpl() == 0 else {
                return LibvirtError.last("virEventRegisterDefaultImpl")
            }
            do throws(SystemError) {
                _ = try PlatformThread.start(name: "hf-virt-events") {
                    let clock = BootClock()
                    while true {
                        // An error here belongs to a connection, whose own calls report it.
                        if virEventRunDefaultImpl() < 0 {
                            clock.sleep(until: clock.now() + .milliseconds(100))
                        }
                    }
                }
            } catch {
                return LibvirtError(.connection, "no thread for libvirt's events: \(error)")
            }
            isRunning = true
            return nil
        }
        if let outcome { throw outcome }
    }
}

/// Receives the domain lifecycle events of a connection.
final class DomainListener: Sendable {
    let changed: @Sendable (DomainEvent) -> Void

    init(_ changed: @escaping @Sendable (DomainEvent) -> Void) { self.changed = changed }

    /// libvirt's callback, on the thread of its events.
    static let callback: virConnectDomainEventCallback = { _, domain, event, detail, context in
        guard let context = unsafe context, let domain = unsafe domain else { return 0 }
        // The registration holds the listener until libvirt calls `release`, after the last event.
        let listener = unsafe Unmanaged<DomainListener>.fromOpaque(context).takeUnretainedValue()
        let uuid = unsafe LibvirtConnection.uuid(of: domain) ?? ""
        guard !uuid.hasPrefix(TestVM.uuidPrefix) else { return 0 }
        switch Int(event) {
        case Int(VIR_DOMAIN_EVENT_STOPPED.rawValue):
            listener.changed(.ended(DomainEnding(uuid: uuid, how: DomainEnding.how(detail: detail))))
        case Int(HF_LIBVIRT_DISK_PAUSE): listener.changed(.diskPause(uuid: uuid, isFull: detail != 0))
        case Int(HF_LIBVIRT_DISK_ERROR): listener.changed(.diskError(uuid: uuid))
        case Int(VIR_DOMAIN_EVENT_DEFINED.rawValue): listener.changed(.defined(uuid: uuid))
        case Int(VIR_DOMAIN_EVENT_UNDEFINED.rawValue)
        where detail == VIR_DOMAIN_EVENT_UNDEFINED_REMOVED.rawValue:
            listener.changed(.undefined(uuid: uuid))
        case Int(VIR_DOMAIN_EVENT_SHUTDOWN.rawValue) where detail == VIR_DOMAIN_EVENT_SHUTDOWN_HOST.rawValue:
            listener.changed(.hint(uuid: uuid, .failed))
        case Int(HF_LIBVIRT_POWER_BUTTON): listener.changed(.hint(uuid: uuid, .switchedOff))
        case Int(HF_LIBVIRT_WATCHDOG): listener.changed(.hint(uuid: uuid, .watchdog))
        // Withdraw the hint at a reset, because 'virsh reboot' presses the power button too.
        case Int(HF_LIBVIRT_RESET): listener.changed(.hint(uuid: uuid, nil))
        default: listener.changed(.changed(uuid: uuid))
        }
        return 0
    }

    static let release: virFreeCallback = { context in
        // Balances the retain made for the registration.
        if let context = unsafe context { unsafe Unmanaged<DomainListener>.fromOpaque(context).release() }
    }
}
