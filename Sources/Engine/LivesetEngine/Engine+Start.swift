public import PoolModel

// From the start of a run to the adoption of its first view ([INC-1], [JOIN-1], [LEASE-2]).
extension Engine {
    /// Keeps a number that is recorded as *held* in this boot, so the run continues as the same member.
    mutating func resume(_ number: IncarnationNumber, into orders: inout Orders) {
        mark(.inc1Kept)
        incarnation.number = number
        lifecycle = .resuming
        orders.append(.announce(.started(number, resumed: true)))
        if mutation.openedWithoutLease && watchdog == .closed {
            watchdog = .opening
            orders.append(.openWatchdog(timeout: settings.timing.watchdog))
        }
    }

    /// Takes a new number; used only once it is in the incarnation file.
    mutating func adoptNumber(_ number: IncarnationNumber, into orders: inout Orders) {
        mark(.inc1Taken)
        watch = FormerIncarnationWatch()
        lifecycle = .numbering
        incarnation.number = number
        persist(.taken, into: &orders)
    }

    /// Writes the incarnation file, with the present number.
    mutating func persist(_ mark: IncarnationMark, into orders: inout Orders) {
        var record = PersistedIncarnation(boot: start.boot, number: incarnation.number, mark: mark)
        for host in others { record.unguarded[host] = peers[host.row].unguarded }
        fileWrites.begin(isChange: !isUnguardedInFile)
        orders.append(.persist(record))
    }

    /// The answer to `persist`.
    public mutating func incarnationPersisted(
        _ record: PersistedIncarnation,
        succeeded: Bool,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        if succeeded { (file, isFileOwn) = (record, true) }
        let wasForPeers = fileWrites.finish(succeeded: succeeded)
        if record.number == incarnation.number, !wasForPeers {
            switch record.mark {
            case .taken: numberPersisted(succeeded, into: &orders)
            case .held: heldPersisted(succeeded, now: now, into: &orders)
            case .spent: spentPersisted(succeeded, now: now, into: &orders)
            }
        }
        conclude(now: now, into: &orders)
    }

    private mutating func numberPersisted(_ succeeded: Bool, into orders: inout Orders) {
        guard lifecycle == .numbering else { return }
        guard succeeded else {
            // The shell has logged the error. Try again.
            mark(.inc1TakenFailed)
            adoptNumber(incarnation.number, into: &orders)
            return
        }
        lifecycle = .joining
        isLeaving = false
        round.isWanted = true
        wantsHeartbeat = true
        orders.append(.announce(.started(incarnation.number, resumed: false)))
    }

    /// Starts admission: records the number as *held*, opens the watchdog, then adopts the view ([JOIN-1]).
    mutating func beginAdmission(now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .joining, now >= nextArmingAt else { return }
        mark(.join1Held)
        lifecycle = .holding
        // A proposal from before this host's admission is obsolete.
        proposer.finish()
        if mutation.heldUnrecorded { return heldPersisted(true, now: now, into: &orders) }
        persist(.held, into: &orders)
    }

    private mutating func heldPersisted(_ succeeded: Bool, now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .holding else { return }
        guard succeeded else {
            mark(.join1HeldFailed)
            lifecycle = .joining
            nextArmingAt = now + timing.grace
            return
        }
        lifecycle = .arming
        if watchdog.isOpen {
            completeAdmission(now: now, into: &orders)
        } else {
            watchdog = .opening
            orders.append(.openWatchdog(timeout: settings.timing.watchdog))
        }
    }

    /// The answer to `openWatchdog`.
    public mutating func watchdogOpened(
        _ outcome: WatchdogOutcome,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        if watchdog == .opening {
            switch outcome {
            case .failed:
                if lifecycle == .arming { mark(.join1OpeningFailed) }
                watchdog = .closed
                watchdogMissing(now: now, into: &orders)
            case .opened(let readBack):
                watchdog = .open(readBack)
                if accept(readBack: readBack) {
                    isReturning = false
                    completeAdmission(now: now, into: &orders)
                } else {
                    mark(.join1ReadBackRefused)
                    orders.append(.announce(.watchdogRefused(readBack: readBack)))
                    watchdogMissing(now: now, into: &orders)
                }
            }
        } else {
            timeoutChanged(outcome, now: now)
        }
        conclude(now: now, into: &orders)
    }

    /// Checks the timing with the device's actual timeout, and applies it if it is safe.
    private mutating func accept(readBack: TimeSpan) -> Bool {
        let derived = settings.timing.withWatchdog(readBack: readBack)
        guard derived.certainlyDead <= settings.largestD else { return false }
        do throws(TimingError) { try derived.check() } catch { return false }
        if derived.watchdog != timing.watchdog { mark(.leaseGReadBack) }
        timing = derived
        return true
    }

    /// Takes over a watchdog that the former run left open with that run's timeout W.
    ///
    /// If the current timing needs a different W, the device is treated as closed. The pool's largest D
    /// applies until the new W is set and read back. Setting W also feeds the watchdog, so it waits for the
    /// first lease ([LEASE-G], [LEASE-2]).
    mutating func inherit(_ found: TimeSpan) {
        guard found == timing.watchdog || mutation.inheritedUnread else { return mark(.leaseGInherited) }
        mark(.lease2Inherited)
        watchdog = .open(found)
    }

    /// Whether peers may know a smaller certainly-dead time D for this number than the current timing needs
    /// ([LEASE-G]).
    ///
    /// The result may be true if the former run left another W or none, until a good round publishes this
    /// run's D.
    var isLargerDUnpublished: Bool {
        guard round.lastGood == .distantPast, !mutation.largerTimesAtOnce else { return false }
        return start.inheritedWatchdog != settings.timing.watchdog
    }

    private mutating func watchdogMissing(now: MonotonicInstant, into orders: inout Orders) {
        nextArmingAt = now + max(.seconds(10), timing.grace)
        switch lifecycle {
        case .arming: renounce(into: &orders)
        case .member where isReturning: stayDisabled(into: &orders)
        case .member, .resuming: beginFence(.watchdogUnavailable, now: now, into: &orders)
        case .surveying, .numbering, .joining, .holding, .renouncing, .departing, .gone, .disabled,
            .unguarded, .fencing:
            break
        }
    }

    /// Abandons an admission that was never adopted: the number is spent, and a new one follows ([JOIN-1]).
    mutating func renounce(into orders: inout Orders) {
        lifecycle = .renouncing
        if watchdog.isOpen {
            orders.append(.disarm(DisarmPermit(.neverAdopted)))
            watchdog = .closed
        }
        persist(.spent, into: &orders)
    }

    /// Adopts the view that admitted this number, if the last good round is recent enough.
    mutating func completeAdmission(now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .arming, watchdog.isOpen else { return }
        guard known.includes(own, incarnation.number) else {
            mark(.join1TakenBack)
            renounce(into: &orders)
            return
        }
        guard round.lastGood != .distantPast, now - round.lastGood < timing.admissionRoundAge else { return }
        mark(.join1Adopted)
        lifecycle = .member
        adopt(known, now: now, into: &orders)
    }
}
