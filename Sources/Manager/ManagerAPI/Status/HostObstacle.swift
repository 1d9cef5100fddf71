/// Why one host cannot take one VM.
///
/// Each message continues a sentence about the host. A value named `error` is one line from libvirt, Ceph or
/// the kernel. The case names and labels are part of the pool record's format.
package indirect enum HostObstacle: Codable, Explained {
    // The host takes no VMs now.
    case notFenced, notMember, maintenance, storageLost, notReportedInView, managerSilent, hypervisorDown
    case resetPending, takesNoVMs, firstChecks

    // The operator's settings and rules.
    case bound(host: String, cause: MigrationObstacle), homeUnknown(cause: MigrationObstacle)
    case unmappedDevice(device: String), colocatedVMBound(vm: String)
    case notInRule(rule: String), noRack(rule: String)

    // One placement.
    case notRequested, source, recentStartFailure, recentMigrationFailure(cause: MigrationFailure?)
    case lacksColocatedVM(vm: String), refusesColocatedVM(vm: String, cause: HostObstacle)
    case diskMayBeLost, diskNotChecked

    // The disk check.
    case missingPath(path: String), missingVolume(volume: String, error: String), notQCOW2(path: String)
    case inactiveStoragePool(pool: String), readOnlyPath(path: String), readOnlyDevice(path: String)
    case accessDenied(path: String, user: UInt32, access: String, error: String)
    case rbdFailed(image: String, error: String), untrustedPath(path: String)
    case untriedFileSystem(disk: String, type: String), otherFile(disk: String, kind: String)
    case otherDevice(disk: String, found: String, recorded: String)
    case copiedStorage(disk: String), localDevice(disk: String), copiedDevice(disk: String)
    case replacedImage(disk: String), changingImage(disk: String)
    case diskConflict(cause: VMConflict), wouldHold(hold: Hold)
    case staleFirmware(path: String, directory: String?), sharedFirmware(path: String, domain: String)
    case mirror(disk: String, peer: String, fault: MirrorFault, error: String?)

    // The network check.
    case missingNetwork(network: String), inactiveNetwork(network: String)
    case missingInterface(interface: String), missingBridge(bridge: String), interfaceExists(
        interface: String
    )
    case incompleteNetwork(network: String, cause: HostObstacle)
    case missingPortGroup(network: String, group: String), missingFilter(filter: String)
    case otherSegment(network: String, host: String), smallerMTU(network: String, host: String)

    // The start check.
    case cannotStartDomains(error: String), testFailoverFailed(error: String), definitionRefused(
        error: String
    )
    case cpuModel(model: String), tooFewCPUs(count: Int, needed: Int)
    case missingProcessor(number: Int), missingMemoryNode(number: Int), missingProgram(program: String)
    case missingDevice(device: String), noIOMMU(device: String), missingAddress(address: String)
    case portInUse(port: String), claimedByDomain(resource: String, domain: String)
    case unreadableSecret(secret: String, error: String), otherSecret(secret: String)
    case missingSecurityDriver(driver: String)

    // The capacity check.
    case memory(freeMiB: Int), availableMemory(freeMiB: Int, neededMiB: Int)
    case hugePages(freeMiB: Int, neededMiB: Int), resource(resource: String, count: Int, needed: Int)
    case resourceTaken(resource: String, vm: String, isCounted: Bool)
    case keptApart(vm: String, rule: String, isRack: Bool)

    // Only a migration would fail.
    case otherProcessor(error: String), otherVersions(versions: String, isSourceNewer: Bool)
    case otherEmulatorUser(user: UInt32, sourceUser: UInt32)
    case refusesVirtqueues(versions: String)

    /// The message of an obstacle in a saved pool, which has no types.
    case saved(message: String)

    /// What is wrong with a host's copy of a mirrored disk.
    package enum MirrorFault: String, Codable, Sendable {
        case noCopy, notReported, notChosen, unusable, hung, heldOpen, incomplete, older, undecided
    }

    /// The check that this obstacle fails; nil if the host is not eligible in the first place.
    package var check: CheckKind? {
        switch self {
        case .notFenced, .notMember, .maintenance, .storageLost, .notReportedInView, .managerSilent,
            .resetPending, .takesNoVMs, .firstChecks, .bound, .homeUnknown, .unmappedDevice,
            .colocatedVMBound, .notInRule, .noRack, .notRequested, .source, .recentStartFailure,
            .recentMigrationFailure, .lacksColocatedVM, .refusesColocatedVM, .otherProcessor, .otherVersions,
            .refusesVirtqueues, .otherEmulatorUser, .saved:
            nil
        case .diskMayBeLost, .diskNotChecked, .missingPath, .missingVolume, .notQCOW2, .inactiveStoragePool,
            .readOnlyPath, .readOnlyDevice, .accessDenied, .rbdFailed, .untrustedPath, .untriedFileSystem,
            .otherFile, .otherDevice, .diskConflict, .wouldHold, .staleFirmware, .sharedFirmware, .mirror,
            .copiedStorage, .localDevice, .copiedDevice, .replacedImage, .changingImage:
            .disks
        case .missingNetwork, .inactiveNetwork, .missingInterface, .missingBridge, .interfaceExists,
            .incompleteNetwork, .missingPortGroup, .missingFilter, .otherSegment, .smallerMTU:
            .network
        case .hypervisorDown, .cannotStartDomains, .testFailoverFailed, .definitionRefused,
            .cpuModel, .tooFewCPUs, .missingProcessor, .missingMemoryNode, .missingProgram, .missingDevice,
            .noIOMMU, .missingAddress, .portInUse, .claimedByDomain, .unreadableSecret, .otherSecret,
            .missingSecurityDriver:
            .start
        case .memory, .availableMemory, .hugePages, .resource, .resourceTaken, .keptApart: .capacity
        }
    }

    /// Whether the host has another disk than the VM's at the disk's path.
    ///
    /// The master orders no start there, unless the operator forces it.
    package var isWrongDisk: Bool {
        switch self {
        case .otherFile, .otherDevice, .untriedFileSystem, .copiedStorage, .localDevice, .copiedDevice,
            .changingImage:
            true
        default: false
        }
    }

    /// Whether this obstacle, if the VM's own host reports it, fails the disk check of every other host.
    package var affectsAllHosts: Bool { if case .replacedImage = self { true } else { false } }
}

extension HostObstacle {
    package var entry: (code: String, message: String) {
        switch self {
        case .notFenced: ("not-fenced", "has failed, and is not fenced yet")
        case .notMember: ("not-member", "is out of the pool")
        case .maintenance: ("maintenance", "is in maintenance")
        case .storageLost: ("storage-lost", "has lost its storage")
        case .notReportedInView: ("not-reported", "has not reported since the pool last changed")
        case .managerSilent: ("manager-silent", "has a silent manager")
        case .resetPending: ("reset-pending", "is about to reset, because a write of a VM hangs there")
        case .takesNoVMs: ("takes-no-vms", "takes no VMs")
        case .firstChecks: ("first-checks", "has just booted, and is making its first checks")
        case .bound(let host, let cause): ("bound", "is not \(host), to which it is bound: \(cause)")
        case .homeUnknown(let cause):
            (
                "home-unknown",
                "is not known to be its host (\(cause)); name one with 'holdfast vm start --force --host'"
            )
        case .unmappedDevice(let device): ("unmapped-device", "has no mapping for its device \(device)")
        case .colocatedVMBound(let vm): ("colocated-vm-bound", "cannot run \(vm), with which it must run")
        case .notInRule(let rule): ("not-in-rule", "is not a host of the rule '\(rule)'")
        case .noRack(let rule): ("no-rack", "names no rack, which the rule '\(rule)' needs")
        case .notRequested: ("not-requested", "was not asked for")
        case .source: ("source", "is the host that it leaves")
        case .recentStartFailure: ("recent-start-failure", "its start failed there, so the next try waits")
        case .recentMigrationFailure(let cause):
            (
                "recent-migration-failure",
                "the last move to it failed (\(cause?.description ?? "no reason is known")), the next one waits"
            )
        case .lacksColocatedVM(let vm): ("lacks-colocated-vm", "does not have \(vm), with which it must run")
        case .refusesColocatedVM(let vm, let cause):
            ("refuses-colocated-vm", "cannot take \(vm), with which it must run: \(cause)")
        case .otherProcessor(let error):
            ("other-processor", "does not have the processor that the VM runs with: \(error)")
        case .otherVersions(let versions, let isNewer):
            (
                "other-versions",
                "has \(versions), and these refuse a guest with several cores that"
                    + " \(isNewer ? "a newer" : "an older") QEMU has started; restart the VM there"
            )
        case .refusesVirtqueues(let versions):
            (
                "refuses-virtqueues",
                "has \(versions), and these refuse the virtio devices of a guest that QEMU 10.0 has"
                    + " started; the VM needs a restart"
            )
        case .otherEmulatorUser(let user, let sourceUser):
            (
                "other-emulator-user",
                "runs QEMU as user \(user) and not \(sourceUser), so it would take the images from the running"
                    + " guest; give that account the same ID on all hosts"
            )
        case .saved(let message): ("saved", message)

        case .diskMayBeLost: ("disk-may-be-lost", "may have lost the disk too")
        case .diskNotChecked: ("disk-not-checked", "does not check such disks")
        case .missingPath(let path): ("missing-path", "does not reach \(path)")
        case .missingVolume(let volume, let error): ("missing-volume", "does not have \(volume): \(error)")
        case .notQCOW2(let path):
            ("not-qcow2", "finds no qcow2 image in \(path), although the definition says so")
        case .inactiveStoragePool(let pool): ("inactive-storage-pool", "has no active storage pool '\(pool)'")
        case .readOnlyPath(let path): ("read-only-path", "has \(path) on a read-only file system")
        case .readOnlyDevice(let path): ("read-only-device", "has \(path) as a read-only device")
        case .accessDenied(let path, let user, let access, let error):
            ("access-denied", "does not let the emulator (user \(user)) \(access) \(path): \(error)")
        case .rbdFailed(let image, let error): ("rbd-failed", "cannot use the RBD image \(image): \(error)")
        case .untrustedPath(let path):
            (
                "untrusted-path",
                "does not open \(path), because somebody else than root could have made a link in that"
                    + " path; name the real path with 'virsh edit'"
            )
        case .untriedFileSystem(let disk, let type):
            (
                "untried-file-system",
                "does not open \(disk), because Holdfast has never been tried with the file system"
                    + " \(type); 'holdfast vm start --force' overrules that"
            )
        case .otherFile(let disk, let kind):
            (
                "other-file",
                "has another \(kind) at \(disk) than the one that the VM wrote last; mount the shared"
                    + " storage there, or confirm this \(kind) with 'holdfast vm start --force'"
            )
        case .otherDevice(let disk, let found, let recorded):
            (
                "other-device",
                "has another disk at \(disk) (\(found)) than the VM's (\(recorded)); use a path in"
                    + " /dev/disk/by-id, or release and protect the VM if you have replaced its disk"
            )
        case .copiedStorage(let disk):
            (
                "copied-storage",
                "has \(disk) on a copy of the VM's storage; mount the right share there, or confirm a"
                    + " restored one with 'holdfast vm start --force'"
            )
        case .localDevice(let disk):
            (
                "local-device",
                "may have a copy at \(disk), because that device has no WWID; if all hosts share it, name it"
                    + " in the pool's shared-devices"
            )
        case .copiedDevice(let disk):
            (
                "copied-device",
                "has \(disk) on other disks than the VM's; if you have moved it, confirm that with"
                    + " 'holdfast vm start --force'"
            )
        case .replacedImage(let disk):
            (
                "replaced-image",
                "would open another file at \(disk) than the one that the running VM writes; save the VM's"
                    + " data with 'virsh blockcopy'"
            )
        case .changingImage(let disk):
            ("changing-image", "waits until nobody writes to \(disk) any more, as in a restore")
        case .diskConflict(let cause): ("disk-conflict", "finds that \(cause)")
        case .wouldHold(let hold): ("would-hold", "would hold its start: \(hold)")
        case .staleFirmware(let path, let directory):
            (
                "stale-firmware",
                "does not have the current UEFI variables or TPM state (\(path)); "
                    + (directory.map {
                        "if that lasts, check that every host mounts \($0), the guest-state-directory"
                    }
                        ?? "share that place, or set the pool's guest-state-directory")
            )
        case .sharedFirmware(let path, let domain):
            ("shared-firmware", "has another domain, '\(domain)', that uses \(path)")
        case .mirror(let disk, let peer, let fault, let error):
            ("mirror", fault.message(disk: disk, peer: peer) + (error.map { " (\($0))" } ?? ""))

        case .missingNetwork(let network): ("missing-network", "is not on the network \(network)")
        case .inactiveNetwork(let network): ("inactive-network", "has no active network '\(network)'")
        case .missingInterface(let interface): ("missing-interface", "has no interface \(interface)")
        case .missingBridge(let bridge): ("missing-bridge", "has no bridge \(bridge)")
        case .interfaceExists(let interface): ("interface-exists", "has an interface \(interface) already")
        case .incompleteNetwork(let network, let cause):
            ("incomplete-network", "\(cause), which its network '\(network)' needs")
        case .missingPortGroup(let network, let group):
            ("missing-port-group", "has no port group '\(group)' in its network '\(network)'")
        case .missingFilter(let filter): ("missing-filter", "has no network filter '\(filter)'")
        case .otherSegment(let network, let host):
            (
                "other-segment",
                "exchanges no frames with \(host) on \(network); check the bridge's port, its VLAN and the firewall"
            )
        case .smallerMTU(let network, let host):
            (
                "smaller-mtu",
                "exchanges only short frames with \(host) on \(network); compare the MTU along the path"
            )

        case .hypervisorDown: ("hypervisor-down", "gets no answer from its hypervisor")
        case .cannotStartDomains(let error): ("cannot-start-domains", "cannot start any domain: \(error)")
        case .testFailoverFailed(let error):
            ("test-failover-failed", "has failed to start a test VM: \(error)")
        case .definitionRefused(let error): ("definition-refused", "cannot run its definition: \(error)")
        case .cpuModel(let model): ("cpu-model", "does not support the CPU model \(model)")
        case .tooFewCPUs(let count, let needed): ("too-few-cpus", "has \(count) CPUs, \(needed) are needed")
        case .missingProcessor(let number):
            ("missing-processor", "has no processor \(number), to which the VM is pinned")
        case .missingMemoryNode(let number):
            ("missing-memory-node", "has no NUMA node \(number), to which the VM is pinned")
        case .missingProgram(let program): ("missing-program", "does not have the program \(program)")
        case .missingDevice(let device): ("missing-device", "does not have the device \(device)")
        case .noIOMMU(let device):
            ("no-iommu", "has no IOMMU for the device \(device); switch it on in the firmware and the kernel")
        case .missingAddress(let address):
            ("missing-address", "does not have the address \(address), on which the VM listens")
        case .portInUse(let port): ("port-in-use", "has another program on \(port)")
        case .claimedByDomain(let resource, let domain):
            ("claimed-by-domain", "runs '\(domain)', which has \(resource)")
        case .unreadableSecret(let secret, let error):
            ("unreadable-secret", "cannot read the secret \(secret): \(error)")
        case .otherSecret(let secret):
            (
                "other-secret",
                "has another value for the secret \(secret) than the VM's home; see 'virsh secret-set-value'"
            )
        case .missingSecurityDriver(let driver):
            ("missing-security-driver", "does not have the security driver '\(driver)' of its <seclabel>")

        case .memory(let free): ("memory", "has \(max(free, 0)) MiB free")
        case .availableMemory(let free, let needed):
            ("available-memory", "has only \(free) MiB that are really free, and the VM needs \(needed)")
        case .hugePages(let free, let needed):
            ("huge-pages", "has too few huge pages free: \(free) MiB, and \(needed) MiB are needed")
        case .resource(let resource, let count, let needed):
            (
                "resource",
                "has too few \(resource): \(GuestNeeds.amount(count, of: resource)), and"
                    + " \(GuestNeeds.amount(needed, of: resource)) are needed"
            )
        case .resourceTaken(let resource, let vm, let isCounted):
            ("resource-taken", "has given \(isCounted ? "its " : "")\(resource) to \(vm)")
        case .keptApart(let vm, let rule, let isRack):
            (
                "kept-apart",
                "\(isRack ? "is in the rack of" : "has") \(vm), and the rule '\(rule)' keeps them apart"
            )
        }
    }
}

extension HostObstacle.MirrorFault {
    fileprivate func message(disk: String, peer: String) -> String {
        switch self {
        case .noCopy: "has no copy of \(disk)"
        case .notReported: "has not reported on its copy of \(disk)"
        case .notChosen: "has the copy of \(disk) that was not chosen"
        case .unusable: "cannot use its copy of \(disk)"
        case .hung: "has a hanging disk below its copy of \(disk)"
        case .heldOpen: "cannot start the VM while another program has its mirror of \(disk) open"
        case .incomplete: "has an incomplete copy of \(disk)"
        case .older: "has an older copy of \(disk) than \(peer)"
        case .undecided: "cannot tell without \(peer) whether its copy of \(disk) is current"
        }
    }
}

extension UnknownCause: Explained {
    /// Each message continues a sentence about the host.
    package var entry: (code: String, message: String) {
        switch self {
        case .pending: ("pending", "has no result yet")
        case .overdue: ("overdue", "has not finished the check in time; a mount or libvirt may hang there")
        case .notReporting: ("not-reporting", "does not report")
        case .noCounter(let disk):
            (
                "no-counter",
                "cannot compare the storage of \(disk), because the VM's host cannot write a file beside it"
            )
        case .cannotProbe(let network, let host, let error):
            ("cannot-probe", "cannot check \(network), because \(host) cannot send its probe: \(error)")
        case .sourceCutOff(let network, let host):
            ("source-cut-off", "cannot check \(network), because \(host) has lost its uplink")
        case .unrecognized: ("unrecognized", "reports a result that only a later version of Holdfast knows")
        case .inconclusive(let error): ("inconclusive", "could not make the check: \(error)")
        }
    }
}
