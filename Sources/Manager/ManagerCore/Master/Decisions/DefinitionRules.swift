import ManagerAPI

/// Which names and definitions the pool record takes.
enum DefinitionRules {
    /// The longest definition, in bytes; each snapshot adds a copy of the domain XML.
    static let limitBytes = 768 << 10

    static func nameRefusal(_ name: String) -> String? {
        let isGood = (1...255).contains(name.utf8.count) && !name.utf8.contains { $0 < 0x20 || $0 == 0x2F }
        guard !isGood else { return nil }
        let shown = String(decoding: name.utf8.map { $0 < 0x20 ? 0x3F : $0 }, as: UTF8.self)
        return "'\(shown)' (\(name.utf8.count) bytes) is not a valid VM name: use 1 to 255 bytes,"
            + " and neither '/' nor control characters"
    }

    static func lengthRefusal(_ text: String) -> String? {
        let bytes = text.utf8.count
        return bytes > limitBytes ? "the definition has \(bytes) bytes, at most \(limitBytes) are taken" : nil
    }

    static func sizeRefusal(_ text: String, replacing vm: VMEntry, _ transaction: RecordTransaction)
        -> String?
    {
        if let reason = lengthRefusal(text) { return reason }
        let budget = transaction.input.budget
        // A new definition that is no larger than the old one is always accepted.
        guard budget.bytes != .max,
            text.utf8.count > transaction.record.definitions[vm.definitionHash]?.utf8.count ?? 0
        else { return nil }
        let needed = budget.usedBytes(transaction.record, [text])
        guard needed > budget.bytes else { return nil }
        return
            "the pool record would need \(needed) of \(budget.bytes) bytes; remove VMs, or \(RecordCapacity.remedy)"
    }

    static func memoryRefusal(_ memoryMiB: Int, _ needs: GuestNeeds?) -> String? {
        guard let least = needs?.memoryMiB, memoryMiB < least else { return nil }
        return
            "its definition takes \(least) MiB, so it cannot start with \(memoryMiB) MiB; change the definition"
    }

    /// Why a VM with these needs, whose paths are those of `host`, cannot be in one pool with `others`.
    ///
    /// Others may read the disk of a VM that is off, as linked clones do with their template. That VM then
    /// does not start while the readers are on.
    static func clash(
        _ needs: GuestNeeds?,
        on host: Int?,
        isOn: Bool = true,
        with others: [VMEntry],
        _ keys: DiskKeys
    ) -> VMConflict? {
        guard let needs, let uuid = needs.uuid else { return .noUUID }
        if let other = others.first(where: { $0.uuid == uuid }) {
            return .sameUUID(vm: other.name, uuid: uuid)
        }
        for (disk, use) in (needs.disks ?? [:]).sorted(by: { $0.key < $1.key }) {
            let other = others.first { other in
                guard let theirs = other.needs?.disks?[disk], theirs.conflicts(with: use),
                    keys.key(disk, on: host).mayBe(keys.key(disk, of: other))
                else {
                    return false
                }
                return use == .read
                    ? other.desired.isOn || !other.startOrders.isEmpty : isOn || theirs != .read
            }
            guard let other else { continue }
            return .sameDisk(vm: other.name, disk: disk, alias: nil)
        }
        for path in needs.firmware ?? [] {
            guard let other = others.first(where: { $0.needs?.firmware?.contains(path) == true }) else {
                continue
            }
            return .sameFirmware(vm: other.name, path: path)
        }
        return nil
    }
}
