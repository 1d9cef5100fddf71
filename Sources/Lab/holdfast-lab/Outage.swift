import AdminProtocol
import LabPlatform
import LabWorld

/// One way in which every host loses the statefile at once, or only seems to: nobody may stop for it.
struct Outage {
    enum Kind: String, CaseIterable {
        case stopped, killed, staggered, portal
        case wrongUnit = "wrong-unit"
        case wrongSecret = "wrong-secret"
        case removed, full

        /// What is done to the server; nil where the cables are pulled.
        var fault: ServerFault? {
            switch self {
            case .stopped: .stopped
            case .killed: .killed
            case .staggered: nil
            case .portal: .portal
            case .wrongUnit: .wrongUnit
            case .wrongSecret: .wrongSecret
            case .removed: .removed
            case .full: .full
            }
        }

        /// Whether the hosts go on using the statefile.
        var isHarmless: Bool {
            switch self {
            case .portal, .full: true
            case .stopped, .killed, .staggered, .wrongUnit, .wrongSecret, .removed: false
            }
        }

        func isPossible(on statefile: LabStatefile) -> Bool {
            fault.map { $0.isPossible(on: statefile) } ?? true
        }
    }

    let kind: Kind
    let seconds: Double
    /// Between the returns of two hosts' paths.
    let apart: Double

    /// Those that are played where none is named.
    static func usual(on statefile: LabStatefile) -> [Outage] {
        let all: [(Kind, Double)] = [
            (.stopped, 5), (.stopped, 15), (.stopped, 60), (.killed, 10), (.staggered, 20), (.portal, 10),
            (.wrongUnit, 10), (.wrongSecret, 10), (.removed, 10), (.full, 10),
        ]
        return all.filter { $0.0.isPossible(on: statefile) }.map {
            Outage(kind: $0.0, seconds: $0.1, apart: 2)
        }
    }

    var title: String {
        let what =
            kind.fault?.sentence ?? "every storage cable is out, then in again \(Timeline.short(apart)) apart"
        return "\(what), for \(Timeline.short(seconds))"
    }

    /// Plays it on a pool that is whole; afterwards it is whole again, and nobody was reset.
    func play(_ drill: Drill) throws(LabError) {
        let vms = drill.plan.guests
        guard try drill.waitUntilWhole(seconds: Drill.patienceSeconds, vms: vms) else {
            throw LabError(
                "not whole before it: \(drill.watch.obstacles(vms: vms).joined(separator: "; "))"
            )
        }
        drill.timeline.begin(title)
        drill.timeline.told = [.fault, .fence, .decision, .certificate, .alive]
        let before = Standing(drill)
        try begin(drill)
        try drill.watch(seconds: seconds)
        judgeOutage(drill)
        let mended = drill.timeline.elapsed
        try end(drill)
        let isWhole = try drill.waitUntilWhole(seconds: Drill.patienceSeconds, vms: vms)
        drill.timeline.flush()
        let took = Timeline.short(drill.timeline.elapsed - mended)
        drill.expect(
            isWhole,
            "everything goes on \(took) after the end of it",
            else: drill.watch.obstacles(vms: vms).joined(separator: "; ")
        )
        let after = Standing(drill)
        drill.expect(
            after.boots == before.boots,
            "nobody was reset",
            else: "\(before.boots) became \(after.boots)"
        )
        drill.expect(
            after.vms == before.vms,
            "no machine was restarted",
            else: "\(before.vms) became \(after.vms)"
        )
        _ = drill.askChecker()
    }

    private func begin(_ drill: Drill) throws(LabError) {
        let all = Array(1...drill.plan.hostCount)
        try drill.session.apply(
            kind.fault.map { .breakServer($0) } ?? .cutStorage(hosts: all, failing: false)
        )
    }

    private func end(_ drill: Drill) throws(LabError) {
        if let fault = kind.fault {
            try drill.session.apply(.mendServer(fault))
            return
        }
        for host in 1...drill.plan.hostCount {
            if host > 1 { try drill.watch(seconds: apart) }
            try drill.session.apply(.restoreStorage(hosts: [host], shuffled: false))
        }
    }

    /// What the hosts say at the end of the outage.
    private func judgeOutage(_ drill: Drill) {
        let statuses = drill.watch.hosts.map(\.status)
        guard !kind.isHarmless else {
            let isLive = statuses.allSatisfy { $0?.statefile.isLive == true }
            drill.expect(isLive, "every host goes on using the statefile")
            return
        }
        if let trouble = statuses.first??.statefile.trouble {
            drill.timeline.note("·", "lab1 says: \(trouble)")
        }
        // A short one may end before everybody has noticed.
        guard seconds >= 10 else { return }
        drill.expect(
            statuses.allSatisfy { $0?.lease.ground == .allLost },
            "every host lives on because all lost the statefile and all hear each other [LEASE-A]",
            else: statuses.map { $0?.lease.ground.rawValue ?? "no answer" }.joined(separator: ", ")
        )
    }

    /// What an outage may not change.
    private struct Standing {
        let boots: [Int]
        let vms: [String: String]

        init(_ drill: Drill) {
            boots = drill.watch.hardware?.hosts.map(\.bootCount) ?? []
            vms = drill.watch.running
        }
    }
}
