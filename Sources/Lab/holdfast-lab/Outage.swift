import DaemonAPI
import LabPlatform
import LabWorld

/// A real or apparent loss of the statefile on all hosts at once.
///
/// No host may stop because of it. `Outage+Death.swift` has the one that a host's death causes.
struct Outage {
    enum Kind: String, CaseIterable {
        case stopped, killed, staggered, portal
        case wrongUnit = "wrong-unit"
        case wrongSecret = "wrong-secret"
        case removed, full
        /// A host dies, and that stalls the storage of the others.
        case death

        /// The server fault, or nil if this outage pulls the cables instead.
        var fault: ServerFault? {
            switch self {
            case .stopped: .stopped
            case .killed: .killed
            case .staggered, .death: nil
            case .portal: .portal
            case .wrongUnit: .wrongUnit
            case .wrongSecret: .wrongSecret
            case .removed: .removed
            case .full: .full
            }
        }

        /// Whether the hosts keep access to the statefile.
        var isHarmless: Bool {
            switch self {
            case .portal, .full: true
            case .stopped, .killed, .staggered, .wrongUnit, .wrongSecret, .removed, .death: false
            }
        }

        func isPossible(on statefile: LabStatefile) -> Bool {
            fault.map { $0.isPossible(on: statefile) } ?? true
        }
    }

    let kind: Kind
    let seconds: Double
    /// Seconds between reconnecting one host and the next.
    let apart: Double
    /// A late recovery from a death is a failure, not only a figure.
    var isTimed = false

    /// The outages that run by default.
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
            kind.fault?.sentence
            ?? "all storage cables are pulled (reconnected \(Timeline.short(apart)) apart)"
        return "\(what), for \(Timeline.short(seconds))"
    }

    /// Runs the outage on a healthy pool and checks that the pool recovers without a reset.
    func play(_ drill: LabDrill, number: Int) throws(LabError) {
        let vms = drill.plan.guests
        guard try drill.waitUntilWhole(seconds: LabDrill.timeoutSeconds, vms: vms) else {
            throw LabError(
                "not healthy before the outage: \(drill.watch.obstacles(vms: vms).joined(separator: "; "))"
            )
        }
        if kind == .death { return try playDeath(drill, ofMaster: number.isMultiple(of: 2)) }
        drill.timeline.begin(title)
        drill.timeline.reported = [.fault, .fence, .decision, .certificate, .alive]
        let before = Standing(drill)
        try begin(drill)
        try drill.watch(seconds: seconds)
        judgeOutage(drill)
        let mended = drill.timeline.elapsed
        try end(drill)
        let isWhole = try drill.waitUntilWhole(seconds: LabDrill.timeoutSeconds, vms: vms)
        drill.timeline.flush()
        let took = Timeline.short(drill.timeline.elapsed - mended)
        drill.expect(
            isWhole,
            "the pool is healthy \(took) after the outage",
            else: drill.watch.obstacles(vms: vms).joined(separator: "; ")
        )
        let after = Standing(drill)
        drill.expect(
            after.boots == before.boots,
            "no host was reset",
            else: "\(before.boots) became \(after.boots)"
        )
        drill.expect(
            after.vms == before.vms,
            "no VM was restarted",
            else: "\(before.vms) became \(after.vms)"
        )
        _ = drill.askChecker()
    }

    private func begin(_ drill: LabDrill) throws(LabError) {
        let all = Array(1...drill.plan.hostCount)
        try drill.session.apply(
            kind.fault.map { .breakServer($0) } ?? .cutStorage(hosts: all, failing: false)
        )
    }

    private func end(_ drill: LabDrill) throws(LabError) {
        if let fault = kind.fault {
            try drill.session.apply(.mendServer(fault))
            return
        }
        for host in 1...drill.plan.hostCount {
            if host > 1 { try drill.watch(seconds: apart) }
            try drill.session.apply(.restoreStorage(hosts: [host], shuffled: false))
        }
    }

    /// Checks the hosts' status at the end of the outage.
    private func judgeOutage(_ drill: LabDrill) {
        let statuses = drill.watch.hosts.map(\.status)
        guard !kind.isHarmless else {
            let isLive = statuses.allSatisfy { $0?.statefile.isLive == true }
            drill.expect(isLive, "every host keeps using the statefile")
            return
        }
        if let error = statuses.first??.statefile.error {
            drill.timeline.note("·", "lab1 says: \(error)")
        }
        // A short outage may end before every host has noticed it.
        guard seconds >= 10 else { return }
        drill.expect(
            statuses.allSatisfy { $0?.lease.ground == .allLost },
            "every host stays up: all lost the statefile but still exchange heartbeats [LEASE-A]",
            else: statuses.map { $0?.lease.ground.rawValue ?? "no answer" }.joined(separator: ", ")
        )
    }

    /// The state that an outage must not change.
    private struct Standing {
        let boots: [Int]
        let vms: [String: String]

        init(_ drill: LabDrill) {
            boots = drill.watch.hardware?.hosts.map(\.bootCount) ?? []
            vms = drill.watch.running
        }
    }
}
