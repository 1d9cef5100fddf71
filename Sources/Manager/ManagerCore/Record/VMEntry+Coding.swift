import ManagerAPI

// In the pool record, the keys of the spec stand beside the others (docs/internals/formats.md).
extension VMEntry: Codable {
    enum CodingKeys: String, CodingKey, CaseIterable {
        case name, definitionHash, isWantedOn, wantedSince, isStopForced, homeHost
        case startOrders, release, failures, wait, needs, moveTo
        case movedFrom, holds, diskTrail, overrides, search, checkedFrom, firmwareSerials
        case heartbeatRestarts, diskHistory, diskHomes, unreportedOrder, home, autostarts, failedMoves
        case handovers, missingMedia, recordedSince, diskClients, suspicion, diskMove
    }

    package init(from decoder: any Decoder) throws {
        spec = try VMSpec(from: decoder)
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        name = try fields.decode(String.self, forKey: .name)
        definitionHash = try fields.decode(String.self, forKey: .definitionHash)
        isWantedOn = try fields.decode(Bool.self, forKey: .isWantedOn)
        wantedSince = try fields.decode(RecordVersion.self, forKey: .wantedSince)
        isStopForced = try fields.decode(Bool.self, forKey: .isStopForced)
        homeHost = try fields.decodeIfPresent(Int.self, forKey: .homeHost)
        startOrders = try fields.decode([StartOrder].self, forKey: .startOrders)
        release = try fields.decodeIfPresent(OrderRelease.self, forKey: .release)
        failures = try fields.decode(Int.self, forKey: .failures)
        // A reason that only a later version knows is replaced by the next master's own.
        wait = try? fields.decodeIfPresent(WaitReason.self, forKey: .wait)
        diskMove = try fields.decodeIfPresent(DiskMove.self, forKey: .diskMove)
        suspicion = try fields.decodeIfPresent(Suspicion.self, forKey: .suspicion)
        needs = try fields.decodeIfPresent(GuestNeeds.self, forKey: .needs)
        moveTo = try fields.decodeIfPresent(MoveRequest.self, forKey: .moveTo)
        failedMoves = try fields.decodeIfPresent(FailedMoves.self, forKey: .failedMoves)
        movedFrom = try fields.decodeIfPresent(Int.self, forKey: .movedFrom)
        holds = try fields.decodeIfPresent([Hold].self, forKey: .holds) ?? []
        diskTrail = try fields.decodeIfPresent(DiskTrail.self, forKey: .diskTrail)
        unreportedOrder = try fields.decodeIfPresent(StartOrder.self, forKey: .unreportedOrder)
        overrides = try fields.decodeIfPresent(StartOverrides.self, forKey: .overrides)
        search = try fields.decodeIfPresent(Search.self, forKey: .search)
        checkedFrom = try fields.decodeIfPresent(RecordVersion.self, forKey: .checkedFrom)
        firmwareSerials = try fields.decodeIfPresent([String: Int].self, forKey: .firmwareSerials)
        heartbeatRestarts = try fields.decodeIfPresent([Int64].self, forKey: .heartbeatRestarts)
        diskHistory = try fields.decodeIfPresent(DiskHistory.self, forKey: .diskHistory)
        diskHomes = try fields.decodeIfPresent(DiskHomes.self, forKey: .diskHomes)
        missingMedia = try fields.decodeIfPresent(String.self, forKey: .missingMedia)
        recordedSince = try fields.decodeIfPresent(Int64.self, forKey: .recordedSince)
        diskClients = try fields.decodeIfPresent([String].self, forKey: .diskClients)
        handovers = try fields.decodeIfPresent(Handovers.self, forKey: .handovers)
        home = try fields.decodeIfPresent(Home.self, forKey: .home)
        autostarts = try fields.decodeIfPresent(Bool.self, forKey: .autostarts)
    }

    package func encode(to encoder: any Encoder) throws {
        try spec.encode(to: encoder)
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(name, forKey: .name)
        try fields.encode(definitionHash, forKey: .definitionHash)
        try fields.encode(isWantedOn, forKey: .isWantedOn)
        try fields.encode(wantedSince, forKey: .wantedSince)
        try fields.encode(isStopForced, forKey: .isStopForced)
        try fields.encodeIfPresent(homeHost, forKey: .homeHost)
        try fields.encode(startOrders, forKey: .startOrders)
        try fields.encodeIfPresent(release, forKey: .release)
        try fields.encode(failures, forKey: .failures)
        try fields.encodeIfPresent(wait, forKey: .wait)
        try fields.encodeIfPresent(diskMove, forKey: .diskMove)
        try fields.encodeIfPresent(suspicion, forKey: .suspicion)
        try fields.encodeIfPresent(needs, forKey: .needs)
        try fields.encodeIfPresent(moveTo, forKey: .moveTo)
        try fields.encodeIfPresent(failedMoves, forKey: .failedMoves)
        try fields.encodeIfPresent(movedFrom, forKey: .movedFrom)
        if !holds.isEmpty { try fields.encode(holds, forKey: .holds) }
        try fields.encodeIfPresent(diskTrail, forKey: .diskTrail)
        try fields.encodeIfPresent(unreportedOrder, forKey: .unreportedOrder)
        try fields.encodeIfPresent(overrides, forKey: .overrides)
        try fields.encodeIfPresent(search, forKey: .search)
        try fields.encodeIfPresent(checkedFrom, forKey: .checkedFrom)
        try fields.encodeIfPresent(firmwareSerials, forKey: .firmwareSerials)
        try fields.encodeIfPresent(heartbeatRestarts, forKey: .heartbeatRestarts)
        try fields.encodeIfPresent(diskHistory, forKey: .diskHistory)
        try fields.encodeIfPresent(diskHomes, forKey: .diskHomes)
        try fields.encodeIfPresent(missingMedia, forKey: .missingMedia)
        try fields.encodeIfPresent(recordedSince, forKey: .recordedSince)
        try fields.encodeIfPresent(diskClients, forKey: .diskClients)
        try fields.encodeIfPresent(handovers, forKey: .handovers)
        try fields.encodeIfPresent(home, forKey: .home)
        try fields.encodeIfPresent(autostarts, forKey: .autostarts)
    }
}
