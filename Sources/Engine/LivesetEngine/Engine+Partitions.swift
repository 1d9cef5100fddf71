import PoolModel

// Gives `PartitionRule` its picture of who hears whom ([FAULT-2], [FAULT-3]).
extension Engine {
    mutating func judgePartition(now: MonotonicInstant) -> PartitionVerdict {
        // The usual case needs no picture, which is costly to build in every tick.
        if partition.isIdle, doAllMembersHearEachOther(at: now) { return .nothing }
        var picture = PartitionRule.Picture()
        picture.members = members
        picture.master = adopted.master
        picture.limit = channelLimit
        // Under XAPI a lost carrier does not shorten the limit: administrators expect their timeout to hold.
        picture.limitWithoutLinks = settings.hasMasterLock ? channelLimit : timing.certainlyDead
        for host in members {
            if host == own {
                picture.hosts[own] = PartitionHost(netOK: health.isPublishedOK, weight: settings.weight)
                picture.live.insert(own)
                if hasNoLinks { picture.withoutLinks.insert(own) }
                for other in members where other != own && hearsMember(other, at: now) {
                    picture.hears[own].insert(other)
                }
                continue
            }
            let record = peers[host.row]
            // Among equal cliques, the one with fewer storage-lost members wins.
            picture.hosts[host] = PartitionHost(netOK: false, weight: record.slot.weight)
            let isPresent = record.slot.incarnation.number == adopted.entries[host].number
            guard isPresent, isStorageLive(host, at: now) else { continue }
            picture.live.insert(host)
            picture.hosts[host].netOK = record.slot.netOK
            picture.oldestRow = min(picture.oldestRow, record.freshAt)
            if record.slot.hold { picture.someoneHolds = true }
            let hears = record.slot.hears
            if hears[host] != .none { picture.withoutLinks.insert(host) }
            for other in members where other != host && hears[other] == adopted.entries[other].number {
                picture.hears[host].insert(other)
            }
        }
        return partition.judge(
            &picture,
            policy: settings.onEvenPartition,
            timing: timing,
            now: now,
            mutation
        )
    }

    private mutating func doAllMembersHearEachOther(at now: MonotonicInstant) -> Bool {
        for heard in members {
            if heard != own, !hearsMember(heard, at: now) { return false }
            let number = adopted.entries[heard].number
            for host in members
            where host != own && host != heard && peers[host.row].slot.hears[heard] != number { return false }
        }
        return true
    }
}
