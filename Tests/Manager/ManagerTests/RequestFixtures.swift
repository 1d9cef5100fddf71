import ManagerAPI

// Short names for the requests of the tests.
extension Request where Self == PoolSettingsChange {
    static func rule(_ rule: PlacementRule) -> Self {
        var change = PoolSettingsChange()
        change.rules = [rule]
        return change
    }

    static func hosts(_ texts: [String: [String: String]]) -> Self {
        var change = PoolSettingsChange()
        change.hosts = texts
        return change
    }
}

extension Request where Self == StartRequest {
    static func start(name: String, host: Int?, overrides: StartOverrides? = nil) -> Self {
        StartRequest(name: name, host: host, overrides: overrides)
    }
}

extension Request where Self == StopRequest {
    static func stop(name: String, isForced: Bool) -> Self { StopRequest(name: name, isForced: isForced) }
}

extension Request where Self == MigrateRequest {
    static func move(name: String, host: Int?) -> Self { MigrateRequest(name: name, host: host) }
}

extension Registration {
    /// A VM whose UUID is its name.
    static func sample(name: String, memoryMiB: Int, definition: String) -> Registration {
        var vm = Registration(name: name, memoryMiB: memoryMiB, definition: definition)
        vm.needs = GuestNeeds(uuid: name)
        return vm
    }
}
