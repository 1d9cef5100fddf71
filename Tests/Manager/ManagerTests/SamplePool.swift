import ManagerAPI
import RuntimeFakes

@testable import ManagerCore

/// Running libvirt VMs of 5 to 6 KiB that differ as those of `virt-install` do.
struct SamplePool {
    var chance: SeededGenerator
    var record = PoolRecord(version: RecordVersion(epoch: 40, sequence: 1), master: 0, masterNumber: 1)
    var report = ManagerReport(host: 0, boot: "b")
    private var made = 0
    private let hosts: Int

    init(vms: Int, hosts: Int = 4, seed: UInt64 = 1) {
        (chance, self.hosts) = (SeededGenerator(seed: seed), hosts)
        report.hypervisor = HypervisorReport()
        for _ in 0..<vms { add() }
    }

    /// The next version.
    mutating func payload() -> RecordPayload {
        record.version = record.version.next
        return RecordPayload(report: report, master: record)
    }

    mutating func below(_ count: Int) -> Int { Int.random(in: 0..<count, using: &chance) }

    private mutating func hex(_ counts: Int..., joint: String) -> String {
        counts.map { String(String(chance.next() | 1 << 63, radix: 16).suffix($0)) }.joined(separator: joint)
    }

    mutating func add() {
        made += 1
        let name = ["web", "db", "mail", "build", "cache", "desk"][below(6)] + "-team\(below(40))-\(made)"
        var needs = GuestNeeds()
        (needs.name, needs.uuid) = (name, hex(8, 4, 4, 4, 12, joint: "-"))
        (needs.memoryMiB, needs.networks) = (1024 << below(5), ["br\(below(12))"])
        needs.macAddresses = ["52:54:00:" + hex(2, 2, 2, joint: ":")]
        needs.storages = (below(4) == 0 ? ["", "-1"] : [""]).map { "/srv/images/\(name)\($0).qcow2" }
        needs.disks = Dictionary(uniqueKeysWithValues: needs.storages.map { ($0, .write) })
        needs.firmware = below(3) == 0 ? ["/srv/nvram/\(name)_VARS.fd"] : nil
        let text = definition(needs)
        var vm = VMEntry(name: name, memoryMiB: needs.memoryMiB ?? 0, definitionHash: ContentHash.of(text))
        (vm.needs, vm.desired.isOn, vm.spec.priority) = (needs, true, .restart)
        vm.desired.since = RecordVersion(epoch: UInt64(below(40)), sequence: UInt64(below(3000)))
        for path in needs.firmware ?? [] {
            vm.storage.firmwareSerials = [path: 1 + below(20)]
            report.hypervisor?.inspection.firmware[path] = vm.storage.firmwareSerials?[path]
        }
        record.add(vm, definition: text)
        restart(name)
    }

    mutating func restart(_ name: String) {
        let host = below(hosts)
        let order = StartOrder(
            host: host,
            number: 3,
            orderID: record.allocateOrderID(),
            masterNumber: 1,
            issued: RecordVersion(epoch: 40, sequence: UInt64(below(3000))),
            cause: .requested,
            proofs: [],
            wallSeconds: 1_790_000_000 + Int64(below(9_000_000))
        )
        var disks = DiskHomes(host: host, order: order.orderID.number)
        for path in record.vm(name)?.needs?.storages ?? [] {
            disks.files[path] = DiskHomes.File(inode: UInt64(below(9_000_000)), localDevice: nil)
        }
        record.update(name) {
            ($0.startOrders, $0.ownership.home, $0.storage.homes) = ([order], Home(order), disks)
        }
    }

    /// One to many changes of every kind.
    mutating func change() {
        for _ in 0...(below(4) == 0 ? below(40) : 0) {
            guard let vm = record.vms.randomElement(using: &chance) else { return add() }
            switch below(7) {
            case 0: add()
            case 1: record.remove(vm.name)
            case 2: record.rename(vm.name, to: "é " + hex(8, joint: ""))
            case 3:
                record.redefine(
                    vm.name,
                    NewDefinition(text: definition(vm.needs ?? GuestNeeds()), basedOn: nil, needs: vm.needs)
                )
            case 4:
                record.history.add(
                    .ended,
                    vm: vm.name,
                    host: 1,
                    text: hex(12, 12, joint: " "),
                    wallSeconds: 1
                )
            case 5:
                report.running = record.vms.prefix(below(30)).map {
                    RunningGuest(
                        name: $0.name,
                        orderID: $0.startOrders.first?.orderID,
                        state: .running,
                        memoryMiB: 1,
                        detail: ""
                    )
                }
            default: restart(vm.name)
            }
        }
    }

    private static let ports = (1...14).map {
        """
            <controller type="pci" index="\($0)" model="pcie-root-port">
              <model name="pcie-root-port"/><target chassis="\($0)" port="0x\(String(15 + $0, radix: 16))"/>
              <address type="pci" domain="0x0000" bus="0x00" slot="0x0\(2 + $0 / 8)" function="0x\($0 % 8)"/>
            </controller>
        """
    }.joined(separator: "\n")

    private mutating func definition(_ needs: GuestNeeds) -> String {
        var bus = 0
        func address() -> String {
            bus += 1
            return #"<address type="pci" domain="0x0000" bus="0x0\#(bus)" slot="0x00" function="0x0"/>"#
        }
        let disks = zip(needs.storages, ["vda", "vdb"]).map {
            """
            <disk type="file" device="disk"><driver name="qemu" type="qcow2" cache="none" discard="unmap"/>
              <source file="\($0)"/><target dev="\($1)" bus="virtio"/>\(address())</disk>
            """
        }
        let (memory, system) = (
            (needs.memoryMiB ?? 0) << 10, ["debian/12", "debian/13", "rhel/9.4", "win/2k22"][below(4)]
        )
        let firmware = needs.firmware.map {
            #"<loader type="pflash">OVMF_CODE_4M.fd</loader><nvram>\#($0[0])</nvram>"#
        }
        return """
            <domain type="kvm"><name>\(needs.name ?? "")</name><uuid>\(needs.uuid ?? "")</uuid>
              <metadata><os id="\(system)"/></metadata>
              <memory unit="KiB">\(memory)</memory><currentMemory unit="KiB">\(memory)</currentMemory>
              <vcpu placement="static">\(1 << below(4))</vcpu>
              <os><type arch="x86_64" machine="pc-q35-7.\(below(3))">hvm</type>\(firmware ?? "")</os>
              <features><acpi/><apic/></features><cpu mode="host-passthrough" check="none" migratable="on"/>
              <clock offset="utc"><timer name="rtc" tickpolicy="catchup"/><timer name="hpet" present="no"/></clock>
              <devices><emulator>/usr/bin/qemu-system-x86_64</emulator>\(disks.joined())\(Self.ports)
                <interface type="bridge"><mac address="\(needs.macAddresses?[0] ?? "")"/>
                  <source bridge="\(needs.networks.joined())"/><model type="virtio"/>\(address())</interface>
                <serial type="pty"><target type="isa-serial" port="0"/></serial>
                <channel type="unix"><target type="virtio" name="org.qemu.guest_agent.0"/></channel>
                <graphics type="vnc" port="-1" autoport="yes"/><video><model type="virtio"/>\(address())</video>
                <memballoon model="virtio">\(address())</memballoon>
                <rng model="virtio"><backend model="random">/dev/urandom</backend>\(address())</rng>
              </devices></domain>
            """
    }
}
