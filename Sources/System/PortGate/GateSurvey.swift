import LinuxPlatform

/// Finds what on a host could reach storage or a network without the kernel's network stack ([GATE-1]).
///
/// A device can be plugged into a running VM without a hook, so what the host has counts, used or not.
package struct GateSurvey: Sendable {
    private let sysfs: String

    package init(sysfs: String = "/sys") { self.sysfs = sysfs }

    /// The first such card or driver, in words; nil if there is none.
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

    /// The ports on which the host's sshd listens, by its configuration in `folder`.
    package static func sshPorts(in folder: String = "/etc/ssh") -> [UInt16] {
        let parts = ((try? Folder.names(in: folder + "/sshd_config.d")) ?? []).filter {
            $0.hasSuffix(".conf")
        }
        let ports = (["sshd_config"] + parts.sorted().map { "sshd_config.d/" + $0 }).flatMap { file in
            let text = String(decoding: (try? SmallFile.read("\(folder)/\(file)")) ?? [], as: UTF8.self)
            return text.split(separator: "\n").compactMap { line -> UInt16? in
                let words = line.split { $0.isWhitespace || $0 == "=" }
                return words.count > 1 && words[0].lowercased() == "port" ? UInt16(words[1]) : nil
            }
        }
        return ports.isEmpty ? [22] : ports
    }

    private func names(_ folder: String) -> [String] { (try? Folder.names(in: "\(sysfs)/\(folder)")) ?? [] }
    private func value(_ file: String) -> String? { SmallFile.firstLine(of: "\(sysfs)/\(file)") }
}
