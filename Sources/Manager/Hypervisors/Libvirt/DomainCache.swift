import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Lists libvirt's domains, and reads only those again whose files have changed or that an event has named.
///
/// libvirt replaces a file of a domain at each change, also where it sends no event. An emulator's open files
/// show what libvirt has missed. A slow sweep catches whatever these signs miss. One thread owns the cache,
/// which lasts as long as its connection.
struct DomainCache {
    /// What libvirt has said about one domain.
    private struct Reading: Sendable {
        /// Taken before the first question; nil if the reading must be repeated.
        var stamp: LibvirtDirectories.Stamp?
        var at = MonotonicInstant.distantPast
        var texts: DomainTexts?
        var stored: StoredDomain?
    }

    /// The readings of running domains that are under way, and those that have come late.
    private final class Awaited: Sendable {
        let all = Mutex<[String: Reading?]>([:])
    }

    private let connection: LibvirtConnection
    private let address: LibvirtAddress
    private let emulator: Emulator
    /// Asks for another list.
    private let refresh: @Sendable () -> Void
    private let awaited = Awaited()
    private var readings: [String: Reading] = [:]
    private var running: [String: (stamp: LibvirtDirectories.Stamp?, domain: LibvirtDomain)] = [:]

    /// How long a guest whose emulator hangs can delay the list; it does so only once.
    private static let readingLimit = TimeSpan.seconds(2)
    /// Each list also reads this many of the domains that have not been read for `sweepAge`.
    private static let sweepCount = 3
    private static let sweepAge = TimeSpan.seconds(300)

    init(_ connection: LibvirtConnection, _ address: LibvirtAddress, refresh: @escaping @Sendable () -> Void)
    {
        self.connection = connection
        self.address = address
        emulator = Emulator(runDirectory: address.runDirectory, guestCgroup: nil)
        self.refresh = refresh
    }

    /// `named` are the UUIDs of the events since the last list.
    ///
    /// `answered` is called after each domain.
    mutating func list(named: Set<String>, begun: MonotonicInstant, answered: () -> Void)
        throws(LibvirtError) -> LibvirtSnapshot
    {
        let old = readings.filter { begun - $0.value.at > Self.sweepAge }.sorted { $0.value.at < $1.value.at }
        let doubted = named.union(old.prefix(Self.sweepCount).map(\.key))
        for uuid in doubted { readings[uuid]?.stamp = nil }
        var stamps: [String: LibvirtDirectories.Stamp] = [:]
        let domains = try connection.domains { uuid, name, id in
            answered()
            stamps[uuid] = stamp(of: name, id: id)
            guard let (stamp, domain) = running[uuid], stamp != nil, stamp == stamps[uuid] else { return nil }
            return domain.state == .running && !doubted.contains(uuid) ? domain : nil
        }
        running = Dictionary(domains.map { ($0.uuid, (stamps[$0.uuid], $0)) }) { $1 }
        let defined = Dictionary(try connection.definedDomains().map { ($0.uuid, $0) }) { $1 }
        let saved = Set(try connection.savedUUIDs())
        readings = readings.filter { running[$0.key] != nil || defined[$0.key] != nil }
        var (texts, stored) = ([String: DomainTexts](), [String: StoredDomain]())
        for uuid in Set(running.keys).union(defined.keys) {
            let stamp =
                running[uuid] == nil ? defined[uuid].flatMap { self.stamp(of: $0.name) } : stamps[uuid]
            let reading = reading(of: uuid, defined[uuid], stamp)
            readings[uuid] = reading
            if running[uuid] != nil { texts[uuid] = reading.texts }
            // A running domain that has not answered yet is defined all the same.
            if let domain = defined[uuid],
                var own = reading.stored ?? running[uuid].map({ _ in .init(domain: domain) })
            {
                (own.domain.name, own.domain.autostarts) = (domain.name, domain.autostarts)
                own.hasManagedSave = saved.contains(uuid)
                stored[uuid] = own
            }
            answered()
        }
        return LibvirtSnapshot(begun: begun, domains: domains, texts: texts, stored: stored)
    }

    private func stamp(of name: String, id: Int32? = nil) -> LibvirtDirectories.Stamp? {
        var stamp = address.runDirectory.flatMap {
            address.directories?.stamp(of: name, id: id, runDirectory: $0)
        }
        if id != nil, let pid = emulator.pid(of: name) { stamp?.descriptors = OpenFile.numbers(of: pid) }
        return stamp
    }

    private func reading(of uuid: String, _ defined: KnownDomain?, _ stamp: LibvirtDirectories.Stamp?)
        -> Reading
    {
        var former = readings[uuid] ?? Reading()
        let (connection, awaited, refresh, isRunning) = (connection, awaited, refresh, running[uuid] != nil)
        let late = awaited.all.withLock { all in
            if case .some(.some) = all[uuid] { all.removeValue(forKey: uuid) } else { all[uuid] }
        }
        if isRunning, case let found?? = late { former = found }
        if stamp != nil, former.stamp == stamp, (former.stored == nil) == (defined == nil) { return former }
        let read = { @Sendable [former, emulator] in
            DomainCache.read(uuid, defined, isRunning ? emulator : nil, stamp, former, connection, refresh)
        }
        guard isRunning else { return read() }
        let unknown = Reading(at: former.at, stored: former.stored)
        if case .some(nil) = late { return unknown }
        awaited.all.withLock { $0[uuid] = .some(nil) }
        let deadline = BootClock().now() + Self.readingLimit
        let fresh = BoundedCall.within(Self.readingLimit) {
            let reading = read()
            awaited.all.withLock { $0[uuid] = reading }
            if BootClock().now() >= deadline { refresh() }
            return reading
        }
        if fresh != nil { awaited.all.withLock { $0[uuid] = nil } }
        return fresh ?? unknown
    }

    /// A stored definition that cannot be read stays as it was; the domain may be changing or going away.
    ///
    /// `emulator` is nil unless the domain runs.
    private static func read(
        _ uuid: String,
        _ defined: KnownDomain?,
        _ emulator: Emulator?,
        _ stamp: LibvirtDirectories.Stamp?,
        _ former: Reading,
        _ connection: LibvirtConnection,
        _ refresh: () -> Void
    ) -> Reading {
        var reading = Reading(at: BootClock().now(), stored: defined == nil ? nil : former.stored)
        let isRunning = emulator != nil
        do throws(LibvirtError) {
            var texts = former.texts ?? DomainTexts(state: "", live: "")
            if isRunning, case let state = try connection.text(of: uuid, .state), state != texts.state {
                texts = DomainTexts(state: state, live: try connection.text(of: uuid, .live))
            }
            let domain = isRunning ? try? DomainXML(texts.state) : nil
            texts.open = emulator?.openDisks(state: domain, connection)
            // After a pivot, libvirt ends the job, changes the stored disk, and only then the live one. That
            // would look like an edit (findings/pivot-changes-the-stored-disk-first.sh).
            let isPivoting = domain?.isPivoting == true
            if isPivoting, defined != nil, former.stored == nil { return reading }
            let isAtOdds = isPivoting || texts.open?.migrationObstacle != nil
            if let defined, !isPivoting {
                let hasHistory = stamp?.hasHistory ?? true || former.stored?.history.isEmpty == false
                reading.stored = StoredDomain(
                    defined,
                    text: try connection.text(of: uuid, .stored),
                    history: hasHistory ? try connection.history(of: uuid) : DomainHistory(),
                    former: former.stored
                )
            }
            if isRunning, texts != former.texts || reading.stored != former.stored {
                // Read the state again: a domain that has just ended answers with its stored definition, and
                // a snapshot between the readings would pair the old live disk with the new stored disk.
                let state = try connection.text(of: uuid, .state)
                guard state.prefix(while: { $0 != ">" }).contains(" id='"),
                    state == texts.state || reading.stored == former.stored && !isAtOdds
                else {
                    refresh()
                    return Reading(at: reading.at, stored: former.stored)
                }
            }
            // Read again next time if at odds: an emulator can switch to an open overlay without a sign.
            (reading.stamp, reading.texts) = (isAtOdds ? nil : stamp, isRunning ? texts : nil)
        } catch {}
        return reading
    }
}

extension StoredDomain {
    fileprivate init(_ domain: KnownDomain, text: String, history: DomainHistory, former: StoredDomain?) {
        self.init(domain: domain, text: text, history: history)
        guard let former, former.text == text else {
            self.domain.memoryMiB = (try? DomainXML(text).memoryMiB) ?? 0
            self.domain.digest = ContentHash.of(text)
            return
        }
        // Reuse the former string, because strings that share their storage compare at once.
        self.text = former.text
        (self.domain.memoryMiB, self.domain.digest) = (former.domain.memoryMiB, former.domain.digest)
    }
}

extension DomainXML {
    /// A disk still has the target of a block job that has ended.
    fileprivate var isPivoting: Bool { disks.contains { $0.tree["mirror"]?.attributes["job"] == "" } }
}

extension DomainHistory {
    fileprivate var isEmpty: Bool { snapshots.isEmpty && checkpoints.isEmpty }
}
