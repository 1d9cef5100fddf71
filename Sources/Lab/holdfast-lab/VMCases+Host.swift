import DaemonAPI
import LabPlatform
import LabWorld
import PoolModel

// Trials in which a daemon or its whole host fails.
extension VMCases {
    static func killed(_ drill: VMDrill) -> VMCase {
        let watched = (drill.timing.watchdog * 2).inSeconds
        return VMCase(
            name: "daemon-killed",
            expected: "SIGKILL: the same view after \(words(watched)), no host is reset"
        ) {
            drill throws(LabError) in
            let host = drill.host(victim)
            let before = drill.status(of: host)
            let since = LabClock.now
            try drill.order(host, "kill -9 $(pidof holdfastd)")
            let ended = try drill.watch(seconds: watched, since: since)
            var outcome = unharmed(ended, since: since)
            let after = drill.status(of: host)
            let isSame =
                after?.epoch == before?.epoch && after?.incarnation.number == before?.incarnation.number
            if outcome.isAsExpected, !isSame || after?.incarnation.nonce == before?.incarnation.nonce {
                outcome.isAsExpected = false
                outcome.seen = "epoch \(before?.epoch ?? 0) became \(after?.epoch ?? 0)"
            }
            return outcome
        }
    }

    static func stopped(_ drill: VMDrill) -> VMCase {
        let bound = watchdogBound(drill)
        return VMCase(
            name: "daemon-stopped",
            expected: "SIGSTOP: reset by the watchdog within \(words(bound))"
        ) {
            drill throws(LabError) in
            let since = LabClock.now
            let host = drill.host(victim)
            try drill.order(host, "kill -STOP $(pidof holdfastd)")
            return try judge(drill, host, since: since, by: [.softdog, .card], from: .fault, bound: bound)
        }
    }

    static func starved(_ drill: VMDrill) -> VMCase {
        let timing = drill.timing
        let bound = (timing.grace + timing.feedPeriod).inSeconds + 1 + slack
        return VMCase(
            name: "cpu-starved",
            expected: "SCHED_RR 99 hogs on every CPU: reset within \(words(bound))"
        ) {
            drill throws(LabError) in
            let since = LabClock.now
            let host = drill.host(victim)
            drill.pool.markClock(of: host)
            // Start right after a renewal, so that the newest status shows the last lease.
            let full = timing.grace.inMilliseconds - 250
            _ = try drill.wait(seconds: 20) {
                drill.status(of: host)?.lease.leftMilliseconds ?? 0 > full
            }
            try drill.launch(
                host,
                "echo -1 >/proc/sys/kernel/sched_rt_runtime_us; "
                    + "for i in 1 2; do /lab/bin/chrt -r 99 sh -c 'while :; do :; done' & done"
            )
            var outcome = try judge(
                drill,
                host,
                since: since,
                by: [.sysrq],
                from: .launch,
                bound: bound
            )
            // The lease may have been renewed once more after the newest status: an upper bound.
            if let end = drill.lastLeaseEnd(of: host),
                let late = host.seconds(fromBootTime: end, toKernel: "sysrq: Resetting", since: since)
            {
                outcome.seen += ", at most \(words(late)) after the end of its lease"
            }
            return outcome
        }
    }

    static func panic(_ drill: VMDrill) -> VMCase {
        let bound = watchdogBound(drill)
        return VMCase(name: "kernel-panic", expected: "reset by the watchdog within \(words(bound))") {
            drill throws(LabError) in
            let since = LabClock.now
            let host = drill.host(victim)
            try drill.launch(host, "echo c >/proc/sysrq-trigger")
            return try judge(drill, host, since: since, by: [.card], from: .launch, bound: bound)
        }
    }

    /// softdog was seen to stop when the kernel panics, so the kernel must reset the host itself.
    static func panicWithTimeout(_ drill: VMDrill) -> VMCase {
        let bound = 2 + slack
        return VMCase(
            name: "kernel-panic",
            expected: "kernel.panic = 2: reset by the kernel within \(words(bound))"
        ) {
            drill throws(LabError) in
            let since = LabClock.now
            let host = drill.host(victim)
            try drill.launch(host, "echo 2 >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger")
            return try judge(drill, host, since: since, by: [.panic], from: .launch, bound: bound)
        }
    }

    /// An emulated processor takes a minute or two to fill the memory.
    static func memory(_ drill: VMDrill) -> VMCase {
        let watched = drill.timing.grace.inSeconds * 2
        return VMCase(name: "memory-exhausted", expected: "the kernel kills a memory hog: no host is reset") {
            drill throws(LabError) in
            let host = drill.host(victim)
            let since = LabClock.now
            // tail buffers the last line, which never ends.
            try drill.launch(host, "tail /dev/zero")
            let isOver = try drill.wait(seconds: 240) {
                host.end(since: since) != nil || host.line(with: "Killed process", since: since) != nil
            }
            guard isOver else {
                let seen = "the kernel never ran out of memory"
                return VMCase.Outcome(seen: seen, seconds: 240, isAsExpected: false)
            }
            let ended = try drill.watch(seconds: watched, since: since)
            var outcome = unharmed(ended, since: since)
            if let hog = host.text(with: "Killed process", since: since), !hog.contains("(tail)") {
                outcome.isAsExpected = false
                outcome.seen += ", but the kernel killed another process: \(hog)"
            }
            return outcome
        }
    }
}
