import LinuxPlatform

/// Finds what on a host could reach storage or a network without the kernel's network stack ([GATE-1]).
///
/// A device can be plugged into a running VM without a hook, so what the host has counts, used or not.
package struct GateSurvey: Sendable {
    private let sysfs: String

    package init(sysfs: String = "/sys") { self.sysfs = sysfs }

    /// The first card or driver that bypasses the network stack, in words; nil if there is none.
    package var bypass: String? {
        let rdma = ["rpcrdma", "ib_iser", "ib_srp", "nvme_rdma"].filter {
            value("module/\($0)/refcnt") ?? "0" != "0"
        }
        // The classes 01 and 02 are storage and network, and 0c04 is Fibre Channel.
        let passed = names("bus/pci/drivers/vfio-pci").filter { device in
            ["0x01", "0x02", "0x0c04"].contains {
                value("bus/pci/devices/\(device)/class")?.hasPrefix($0) == true
            }
        }
        let offloads = names("class/iscsi_host").filter { host in
            value("class/scsi_host/\(host)/proc_name") != "iscsi_tcp"
                && names("class/iscsi_host/\(host)/device").contains { $0.hasPrefix("session") }
        }
        let found: [(String, [String])] = [
            (
                "the Fibre Channel port",
                names("class/fc_host").filter { value("class/fc_host/\($0)/port_state") == "Online" }
            ),
            ("the iSCSI card", offloads), ("the RDMA driver", rdma), ("the passed-through card", passed),
            (
                "the virtual functions of",
                names("class/net").filter { value("class/net/\($0)/device/sriov_numvfs") ?? "0" != "0" }
            ),
            // The filter knows only Ethernet. 32 is ARPHRD_INFINIBAND.
            (
                "the InfiniBand port",
                names("class/net").filter {
                    value("class/net/\($0)/type") == "32" && value("class/net/\($0)/operstate") != "down"
                }
            ),
            ("the vDPA device", names("bus/vdpa/devices")),
        ]
        return found.lazy.compactMap { kind, names in names.min().map { "\(kind) \($0)" } }.first
    }

    /// The ports on which the host's sshd listens, by its configuration and that of its socket unit.
    package static func sshPorts(etc: String = "/etc") -> [UInt16] {
        let directories = [
            "ssh/sshd_config.d", "systemd/system/ssh.socket.d", "systemd/system/sshd.socket.d",
        ]
        let parts = directories.flatMap { directory in
            ((try? Directory.names(in: "\(etc)/\(directory)")) ?? []).filter { $0.hasSuffix(".conf") }
                .sorted().map {
                    "\(directory)/\($0)"
                }
        }
        let files = ["ssh/sshd_config", "systemd/system/ssh.socket", "systemd/system/sshd.socket"] + parts
        let lines = files.flatMap { file in
            String(decoding: (try? SmallFile.read("\(etc)/\(file)")) ?? [], as: UTF8.self).split(
                separator: "\n"
            )
            .map { $0.lowercased().split { $0.isWhitespace || $0 == "=" } }.filter { $0.count > 1 }
        }
        func ports(_ keys: String...) -> [UInt16] {
            lines.filter { keys.contains(String($0[0])) }.compactMap { words in
                // A bare IPv6 address has several colons, and no port.
                let pieces = words[1].split(
                    separator: words[1].hasPrefix("[") ? "]" : ":",
                    omittingEmptySubsequences: false
                )
                return pieces.count > 2 ? nil : pieces.last.flatMap { UInt16($0.drop { $0 == ":" }) }
            }
        }
        let usual = ports("port")
        return Set((usual.isEmpty ? [22] : usual) + ports("listenaddress", "listenstream")).sorted()
    }

    private func names(_ directory: String) -> [String] {
        (try? Directory.names(in: "\(sysfs)/\(directory)")) ?? []
    }
    private func value(_ file: String) -> String? { SmallFile.firstLine(of: "\(sysfs)/\(file)") }
}
