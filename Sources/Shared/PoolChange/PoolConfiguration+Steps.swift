import PoolModel

// Changes that take several steps. Each step is safe beside the one before it ([CONF-3]).
extension PoolConfiguration {
    /// The next configuration, still without a change or an id of its own.
    var successor: PoolConfiguration {
        var next = self
        (next.parent, next.epoch, next.work) = (id, epoch + 1, nil)
        return next
    }

    /// Makes one step towards `goal`, and records what is left.
    ///
    /// No host may have a certainly-dead time D above any other host's largest D. So the largest D rises
    /// before the times get slower, and falls after they got faster. The same holds for the majority
    /// lease Tm.
    mutating func approach(_ goal: PoolSettings, former: PoolSettings?) {
        var step = goal
        // Go through the default profile if the intervals differ by more than a factor of two. Otherwise a
        // slower host's heartbeats would look like silence to a faster host.
        let (from, to) = (settings.times.heartbeatInterval, goal.times.heartbeatInterval)
        if max(from, to) > min(from, to) * 2 { (step.profile, step.stallNanoseconds) = ("default", nil) }
        let largestLease = largestMajorityLease
        if step.times.certainlyDead > largestD || goal.majorityLease > largestLease {
            largestDNanoseconds =
                max(largestD, step.times.certainlyDead, goal.times.certainlyDead).nanoseconds
            changingMajorityLeaseNanoseconds = max(largestLease, goal.majorityLease).nanoseconds
        } else if settings != goal {
            settings = step
            changingMajorityLeaseNanoseconds =
                largestLease > step.majorityLease ? largestLease.nanoseconds : nil
        } else {
            changingMajorityLeaseNanoseconds = nil
            largestDNanoseconds = goal.times.certainlyDead.nanoseconds
        }
        work = .settings(goal: goal, former: former)
    }

    /// The next step, once every member has this one in force; nil if there is none or `kept` fails.
    ///
    /// `kept` lists the records that are not signed with the current key.
    package func nextStep(kept: () -> [String]?) -> PoolConfiguration? {
        var next = successor
        switch work {
        case nil: return nil
        case .signWithNewKey:
            next.keys.current = keys.other ?? keys.current
            (next.keys.other, next.work) = (keys.current, .retireOldKey)
        case .retireOldKey:
            guard let kept = kept() else { return nil }
            (next.keys.other, next.keys.kept) = (nil, kept)
        case .settings(let goal, let former):
            // The change stays open until the last step is in force everywhere, so that it can be undone.
            let isLoose = largestD != goal.times.certainlyDead || largestMajorityLease != goal.majorityLease
            guard settings != goal || isLoose else { break }
            next.approach(goal, former: former)
        }
        return next
    }

    /// The first step back to the settings from before the change; nil if there is nothing to go back to.
    package func undoing(because reason: String) -> PoolConfiguration? {
        guard case .settings(_, let former?) = work else { return nil }
        var next = successor
        next.approach(former, former: nil)
        if let last = next.history.indices.last { next.history[last].takenBack = reason }
        return next
    }
}
