import DaemonAPI
import LabPlatform
import LabWorld
import PoolModel

// Trials of self-fencing by the daemon.
extension VMCases {
    static func sysrq(_ drill: VMDrill) -> VMCase {
        let bound = fenceSequence(drill)
        return VMCase(name: "sysrq", expected: "reset by sysrq within \(words(bound)) of lease expiry") {
            drill throws(LabError) in
            let host = drill.host(victim)
            let hadGuests = drill.status(of: host)?.hasGuests ?? true
            let since = LabClock.now
            drill.pool.markClock(of: host)
            try drill.fence(host)
            var outcome = try judge(drill, host, since: since, by: [.sysrq], from: .fence, bound: bound)
            outcome.seen += hadGuests ? ", with guests to stop" : ", without guests"
            return outcome
        }
    }

    static func watchdogOnly(_ drill: VMDrill) -> VMCase {
        let bound = watchdogBound(drill)
        return VMCase(
            name: "watchdog-only",
            expected: "sysrq and reboot(2) do nothing: watchdog within \(words(bound))"
        ) { drill throws(LabError) in
            let since = LabClock.now
            let host = drill.host(drill.pool.hosts.count)
            drill.pool.markClock(of: host)
            try drill.fence(host)
            return try judge(drill, host, since: since, by: [.softdog, .card], from: .fence, bound: bound)
        }
    }

    static func storageOfOne(_ drill: VMDrill) -> VMCase {
        let bound = drill.timing.grace.inSeconds + fenceSequence(drill)
        return VMCase(
            name: "storage-of-one",
            expected: "one host's statefile hangs: reset by sysrq within \(words(bound))"
        ) {
            drill throws(LabError) in
            let since = LabClock.now
            let host = drill.host(victim)
            try host.hangStatefile()
            return try judge(drill, host, since: since, by: [.sysrq], from: .fault, bound: bound)
        }
    }

    static func storageOfAll(_ drill: VMDrill) -> VMCase {
        let hanging = drill.timing.grace.inSeconds * 2
        return VMCase(
            name: "storage-of-all",
            expected: "every statefile hangs for \(words(hanging)): no host is reset"
        ) {
            drill throws(LabError) in
            let since = LabClock.now
            try drill.pool.setStatefile(isHanging: true)
            let ended = try drill.watch(seconds: hanging, since: since)
            try drill.pool.setStatefile(isHanging: false)
            return unharmed(ended, since: since)
        }
    }

    static func hungFileSystem(_ drill: VMDrill) -> VMCase {
        let bound = fenceSequence(drill)
        let quiet = drill.timing.grace.inSeconds * 2
        return VMCase(
            name: "file-system-hung",
            expected:
                "the daemon's files hang: no reset for \(words(quiet)); when fenced, sysrq within \(words(bound))"
        ) { drill throws(LabError) in
            let host = drill.host(victim)
            let since = LabClock.now
            drill.pool.markClock(of: host)
            try drill.order(host, "fsfreeze --freeze /state")
            let ended = try drill.watch(seconds: quiet, since: since)
            guard ended.isEmpty else { return unharmed(ended, since: since) }
            guard let status = drill.status(of: host), status.phase == .member,
                status.lease.leftMilliseconds ?? 0 > 0
            else {
                let seen = "its daemon hangs or is no longer a member"
                return VMCase.Outcome(seen: seen, seconds: quiet, isAsExpected: false)
            }
            try drill.fence(host)
            var outcome = try judge(drill, host, since: since, by: [.sysrq], from: .fence, bound: bound)
            outcome.seen = "no reset during the hang, then " + outcome.seen
            return outcome
        }
    }

    static func crashLimit(_ drill: VMDrill) -> VMCase {
        let limit = VMPlan.crashLimit
        let bound = fenceSequence(drill)
        return VMCase(
            name: "crash-limit",
            expected: "\(limit) crashes in a row: a fence with that reason, by sysrq within \(words(bound))"
        ) { drill throws(LabError) in
            let host = drill.host(victim)
            let since = LabClock.now
            drill.pool.markClock(of: host)
            for crash in 1...limit {
                let nonce = drill.status(of: host)?.incarnation.nonce
                try drill.order(host, "kill -9 $(pidof holdfastd)")
                guard crash < limit else { break }
                let isBack = try drill.wait(seconds: 20) {
                    let status = drill.status(of: host)
                    return status?.phase == .member && status?.incarnation.nonce != nonce
                }
                guard isBack else {
                    throw LabError("the daemon of \(host.name) is not a member after crash \(crash)")
                }
            }
            var outcome = try judge(drill, host, since: since, by: [.sysrq], from: .fence, bound: bound)
            if host.line(with: "crashed too often in a row", since: since) == nil {
                outcome.isAsExpected = false
                outcome.seen += ", for another reason"
            }
            return outcome
        }
    }
}
