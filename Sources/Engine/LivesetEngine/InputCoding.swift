public import PoolModel

// `StateCodable` conformances for the engine's settings and inputs.

extension EngineSettings: StateCodable {
    /// Codes every setting.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&own)
        coder.code(&hostCount)
        coder.code(&timing)
        coder.code(&largestD)
        coder.code(&majorityLease)
        coder.code(&largestMajorityLease)
        coder.code(&weight)
        coder.code(&onStorageLoss)
        coder.code(&onEvenPartition)
        coder.code(&storageLossLimit)
        coder.code(&channelLimit)
        coder.code(&restartAllowance)
        coder.code(&isolationLimit)
        coder.code(&returnWait)
        // Two flags share one word.
        var flags: UInt8 = (pathMayRepeatWrites ? 1 : 0) | (hasMasterLock ? 2 : 0)
        coder.code(&flags)
        if flags > 3 { coder.refuse() }
        (pathMayRepeatWrites, hasMasterLock) = (flags & 1 != 0, flags & 2 != 0)
        coder.code(&enableTimeout)
        coder.code(&origin)
        coder.code(&vacantAtFirst)
        var word = UInt64(release.rawValue) << 32 | UInt64(configuration)
        coder.code(&word)
        release = Release(UInt16(truncatingIfNeeded: word >> 32))
        configuration = UInt32(truncatingIfNeeded: word)
    }
}

extension EngineStart: StateCodable {
    /// Codes every field.
    public mutating func code(in coder: inout StateCoder) {
        coder.code(&boot)
        coder.code(&nonce)
        coder.code(&persisted, blank: PersistedIncarnation(boot: .none, number: .none, mark: .taken))
        coder.code(&isPersistedReadable)
        coder.code(&isPersistedHere)
        coder.code(&wasHeldElsewhere)
        coder.code(&endedUncleanly)
        coder.code(&quarantine)
        coder.code(&earlierQuarantine)
        coder.code(&recentRemovals)
        coder.code(&selfFences)
        coder.code(&inheritedWatchdog, blank: .zero)
        coder.code(&bootedAtWallSeconds)
    }
}

extension WatchdogOutcome: StateCodable {
    /// Codes whether the watchdog is open, then the read-back timeout.
    public mutating func code(in coder: inout StateCoder) {
        var isOpen = false
        var timeout = TimeSpan.zero
        switch self {
        case .opened(let readBack): (isOpen, timeout) = (true, readBack)
        case .failed: break
        }
        coder.code(&isOpen)
        coder.code(&timeout)
        self = isOpen ? .opened(readBack: timeout) : .failed
    }
}

extension OperatorRequest: StateCodable {
    /// Codes the request's number, host and configuration; a missing part is 0.
    ///
    /// An epoch shares the first word with the number, so that all requests keep the same width.
    public mutating func code(in coder: inout StateCoder) {
        var (code, host) = parts
        coder.code(&code)
        coder.code(&host)
        var change = ConfigurationChange.blank
        if case .configure(let wanted) = self { change = wanted }
        if case .configured(let id) = self { change.id = id }
        coder.code(&change)
        switch code {
        case 0: self = .fence(host)
        case 1: self = .confirmOff(host)
        case 2: self = .confirmDead(host)
        case 3: self = .leave
        case 4: self = .stay
        case 5: self = .moveMaster(host)
        case 6: self = .disable
        case 7: self = .enable
        case 8: self = .emergencyDisable
        case 9: self = .clearQuarantine
        case 10: self = .forceForm
        case 11: self = .giveUp
        case 12: self = .claimMaster
        case 13: self = .releaseMaster
        case 14: self = .fenceForToolstack
        case 15: self = .shutDown
        case 24: self = .allAbandoned
        case 26, 27: self = .fenceForGuest(hasLostDisk: code == 27)
        case 22, 23: self = .gate(code == 23)
        case 20, 21: self = .restart(code == 21)
        case 28, 29: self = .spare(host, code == 29)
        case 18, 19: self = .linksLost(code == 19)
        case _ where code & 0xFF == 32: self = .confirmRemovedOff(host, removedIn: Epoch(code >> 8))
        case _ where code & 0xFF == 33: self = .viewShown(Epoch(code >> 8))
        case 30: self = .configure(change)
        case 31: self = .configured(change.id)
        default: coder.refuse()
        }
    }

    private var parts: (code: UInt64, host: HostIndex) {
        switch self {
        case .fence(let host): (0, host)
        case .confirmOff(let host): (1, host)
        case .confirmRemovedOff(let host, let epoch): (32 | epoch.rawValue << 8, host)
        case .confirmDead(let host): (2, host)
        case .leave: (3, HostIndex(0))
        case .stay: (4, HostIndex(0))
        case .moveMaster(let host): (5, host)
        case .disable: (6, HostIndex(0))
        case .enable: (7, HostIndex(0))
        case .emergencyDisable: (8, HostIndex(0))
        case .clearQuarantine: (9, HostIndex(0))
        case .forceForm: (10, HostIndex(0))
        case .allAbandoned: (24, HostIndex(0))
        case .giveUp: (11, HostIndex(0))
        case .claimMaster: (12, HostIndex(0))
        case .releaseMaster: (13, HostIndex(0))
        case .viewShown(let epoch): (33 | epoch.rawValue << 8, HostIndex(0))
        case .fenceForToolstack: (14, HostIndex(0))
        case .fenceForGuest(let hasLostDisk): (hasLostDisk ? 27 : 26, HostIndex(0))
        case .shutDown: (15, HostIndex(0))
        case .spare(let host, let isSpared): (isSpared ? 29 : 28, host)
        case .linksLost(let areLost): (areLost ? 19 : 18, HostIndex(0))
        case .restart(let isWanted): (isWanted ? 21 : 20, HostIndex(0))
        case .gate(let isProved): (isProved ? 23 : 22, HostIndex(0))
        case .configure: (30, HostIndex(0))
        case .configured: (31, HostIndex(0))
        }
    }
}
