import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI

/// The last loss of hosts, of a VM, or of this host's statefile, in a few sentences.
///
/// The history outlasts restarts and is the same everywhere, so its times count. The daemon adds what the
/// history does not have yet. All times here are milliseconds since 1970.
struct IncidentStory {
    private struct Loss {
        var row: Int
        var silentAt: Int64?
        /// When the host was off; nil while that is not certain.
        var offAt: Int64?
        var hasStayedUp = false
        var cause = HostFailure.Cause.silent
        var outages: [VMOutage] = []
        /// When `holdfast history` says that it began, in seconds; nil if it is not there.
        var recorded: TimeRange?

        var began: Int64 { recorded.map { ($0.earliest + $0.latest) * 500 } ?? silentAt ?? offAt ?? 0 }
        /// When the pool had dealt with it; nil while it has not.
        var ended: Int64? {
            let ends = [offAt] + outages.map { $0.ended.map { $0.latest * 1000 } }
            return ends.contains(nil) ? nil : ends.compactMap(\.self).max()
        }
    }

    private let report: StatusReport
    private let pool: PoolPicture
    /// The wall time at which the boot clock was zero.
    private let bootedAt: Int64?

    /// Losses that begin further apart always belong to different incidents.
    private static let quietMilliseconds: Int64 = 120_000
    private static let hostLimit = 3

    init(_ report: StatusReport, _ pool: PoolPicture) {
        self.report = report
        self.pool = pool
        bootedAt = pool.events.last.map { $0.wallMilliseconds - $0.atNanoseconds / 1_000_000 }
    }

    /// Nil if nothing is on record.
    var text: String? {
        var series: [Loss] = []
        for loss in losses.sorted(by: { $0.began > $1.began }) {
            let next = series.last?.began ?? loss.began
            guard next - loss.began < Self.quietMilliseconds else { break }
            // A loss that was over before the next one began is another incident.
            guard series.isEmpty || loss.ended ?? .max >= next else { continue }
            if !series.contains(where: { $0.row == loss.row }) { series.append(loss) }
        }
        let latest = max(
            series.first?.began ?? 0,
            pool.events.last { $0.name == "storage-lost" }?.wallMilliseconds ?? 0
        )
        if let own = pool.history?.outages.last(where: {
            [.crashed, .hung, .diskError, .diskLost].contains($0.cause)
        }),
            own.began.earliest * 1000 > max(latest, series.first?.ended ?? 0)
        {
            let length = own.ended.map { _ in " for \(HistoryReport.length(own.seconds(now: 0)))" } ?? ""
            return
                "\(own.vm) was down\(length), beginning \(time(own.began)):"
                + " \(own.story(pool.history?.failures ?? []))."
        }
        if let text = isolation(after: series) { return text }
        if let lost = pool.events.last(where: { $0.name == "storage-lost" }),
            lost.wallMilliseconds > (series.first?.began ?? 0) + Self.quietMilliseconds
        {
            let back = pool.events.first {
                $0.name == "storage-back" && $0.atNanoseconds > lost.atNanoseconds
            }
            return "This host lost the statefile \(time(lost.wallMilliseconds))."
                + (back.map { " After \(span($0.wallMilliseconds - lost.wallMilliseconds)) it was back." }
                    ?? "")
        }
        var messages = series.reversed().prefix(Self.hostLimit).flatMap { [end(of: $0)] + outcomes(of: $0) }
        if series.count > Self.hostLimit {
            messages.append("\(series.count - Self.hostLimit) more failed; see 'holdfast history'.")
        }
        // Use the boot's event: a host does not see its own loss, and the history has it only if it ran VMs.
        if let back = pool.events.last(where: { $0.name == "former-incarnation" }),
            back.wallMilliseconds > series.first?.began ?? 0
        {
            messages.append(
                "\(report.host) came back from its latest failure \(time(back.wallMilliseconds))."
            )
        }
        return messages.isEmpty ? nil : messages.joined(separator: " ")
    }

    /// This host's last time behind its gate, unless something has failed since.
    private func isolation(after series: [Loss]) -> String? {
        guard let cut = report.gate?.lastIsolation, let now = wall(report.takenAtNanoseconds) else {
            return nil
        }
        let ended = now - Int64(cut.ageMilliseconds)
        // Ignore empty hosts that withdrew in the same outage; their loss is noticed only after it.
        guard series.allSatisfy({ $0.began < ended + ($0.hasStayedUp ? Self.quietMilliseconds : 0) }),
            pool.events.last(where: { $0.name == "storage-lost" })?.wallMilliseconds ?? 0 < ended
        else { return nil }
        let length = Int64(cut.lengthMilliseconds)
        return "This host was cut off \(time(ended - length)), for \(span(length))."
            + " It was not reset, and its VMs went on."
    }

    private var losses: [Loss] {
        var losses = recorded
        for seen in pool.losses {
            guard let offAt = wall(seen.certifiedAtNanoseconds) else { continue }
            let index =
                losses.lastIndex { $0.row == seen.index && abs(($0.offAt ?? 0) - offAt) < 5000 }
                ?? losses.count
            if index == losses.count { losses.append(Loss(row: seen.index)) }
            losses[index].offAt = offAt
            losses[index].cause = HostFailure.Cause(seen)
            losses[index].hasStayedUp = seen.hasStayedUp
            if losses[index].recorded == nil {
                losses[index].recorded =
                    pool.history?.failures.last {
                        $0.host == name(seen.index) && $0.incarnation == seen.number
                    }?.began
            }
            // Date the silence only if there was one; a host that was fenced or rebooted quickly had none.
            if seen.lastSignAtNanoseconds < seen.noticedAtNanoseconds {
                losses[index].silentAt = wall(seen.lastSignAtNanoseconds)
            }
        }
        for host in report.hosts
        where report.phase == .member && host.isInLiveset && host.phase != .left && !report.sees(host) {
            guard let age = host.heartbeatAgeMilliseconds else { continue }
            let silentAt = wall(report.takenAtNanoseconds - Int64(age) * 1_000_000)
            losses.append(Loss(row: host.index, silentAt: silentAt))
        }
        return losses.filter { $0.began > 0 }
    }

    private var recorded: [Loss] {
        let outages = (pool.history?.outages ?? []).filter { $0.cause == .hostFailed || $0.failure != nil }
        return Dictionary(grouping: outages) { "\($0.host) \($0.hostOffAt ?? $0.began.earliest)" }.values.map
        { same in
            Loss(
                row: report.hosts.first { $0.name == same[0].host }?.index ?? -1,
                offAt: same[0].hostOffAt.map { $0 * 1000 },
                cause: pool.history?.failures.first { $0.number == same[0].failure }?.cause ?? .silent,
                outages: same,
                recorded: same[0].began
            )
        }
    }

    private func end(of loss: Loss) -> String {
        let began = loss.recorded.map(time) ?? time(loss.began)
        if loss.hasStayedUp {
            return "\(name(loss.row)) dropped out \(began), and came back without a reset."
        }
        guard [.silent, .crashed].contains(loss.cause) else {
            return PlainWords.capital("\(began), \(name(loss.row)) \(loss.cause.words).")
        }
        guard loss.recorded != nil || loss.silentAt != nil else {
            return "\(name(loss.row)) failed, and the pool went on without it \(began)."
        }
        return "\(name(loss.row)) stopped answering \(began)."
            + (loss.offAt.map { " After \(span(max(0, $0 - loss.began))) the pool went on without it." }
                ?? (loss.outages.isEmpty ? " Its VMs wait until it is fenced." : ""))
    }

    private func outcomes(of loss: Loss) -> [String] {
        let targets = Set(loss.outages.compactMap(\.nextHost))
        let groups = Dictionary(grouping: loss.outages) { outage -> String in
            guard let host = outage.nextHost else {
                return outage.ended == nil ? "did not restart so far" : "stayed off"
            }
            return "restarted on " + (targets.count > Self.hostLimit ? "\(targets.count) hosts" : host)
        }
        return groups.sorted { $0.key < $1.key }.map { "\(PlainWords.list($1.map(\.vm).sorted())) \($0)." }
    }

    private func name(_ row: Int?) -> String {
        report.hosts.first { $0.index == row }?.name ?? "a former host"
    }

    private func wall(_ nanoseconds: Int64) -> Int64? { bootedAt.map { $0 + nanoseconds / 1_000_000 } }

    /// A length of time, rounded to the unit that a person would say it in.
    private func span(_ milliseconds: Int64) -> String {
        let seconds = (milliseconds + 500) / 1000
        if seconds < 120 { return "\(seconds) s" }
        if seconds < 7200 { return "\(seconds / 60) min" }
        return seconds < 172_800 ? "\(seconds / 3600) h" : "\(seconds / 86_400) d"
    }

    /// The time as `holdfast history` has it.
    private func time(_ range: TimeRange) -> String {
        guard range.isVague else { return time((range.earliest + range.latest) / 2 * 1000) }
        return
            "\(time(range.latest * 1000)), or up to \(span((range.latest - range.earliest) * 1000)) earlier"
    }

    /// `at 10:46:11 UTC`, with the date unless that is today's.
    private func time(_ wallMilliseconds: Int64) -> String {
        let time = LocalTime(wallMilliseconds / 1000)
        let isToday = wall(report.takenAtNanoseconds).map { LocalTime($0 / 1000).day } == time.day
        return (isToday ? "" : "on \(time.day) ") + "at \(time.clock) \(time.zone)"
    }
}
