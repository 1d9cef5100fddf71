import DaemonAPI
import LivesetEngine
import PoolModel
import Testing

@testable import Control

private let hosts = ["lab1", "lab2", "lab3"]

private func instant(_ seconds: Double) -> MonotonicInstant {
    MonotonicInstant(nanoseconds: TimeSpan.seconds(seconds).nanoseconds)
}

private func record(_ announcement: Announcement, status: EngineStatus? = nil) -> EventRecord {
    EventRecord(
        announcement,
        in: AnnouncementContext(
            hosts: hosts,
            own: HostIndex(0),
            now: instant(100),
            timing: Timing(.standard),
            status: status
        )
    )
}

private func freshStatus() -> EngineStatus {
    let settings = EngineSettings(
        own: HostIndex(0),
        hostCount: 3,
        timing: Timing(.standard),
        largestD: .seconds(30)
    )
    let start = EngineStart(boot: BootID(1), nonce: RunNonce(2), persisted: nil)
    return Engine(settings: settings, start: start, now: instant(90)).status(now: instant(99))
}

@Suite struct MessageTests {
    @Test func aRemovedHostIsNamedByItsRow() {
        let context = AnnouncementContext(
            hosts: ["lab1", ""],
            own: HostIndex(0),
            now: instant(100),
            timing: Timing(.standard)
        )
        let record = EventRecord(.peerUnheard(HostIndex(1), lastHeard: instant(95)), in: context)
        #expect(record.message.hasPrefix("\(HostIndex(1)) is unheard"))
        #expect(record.level == .info)
    }

    @Test func aSelfFenceReportsEveryFigureBehindIt() {
        var members = HostSet(first: 3)
        members.remove(HostIndex(1))
        let figures = FenceFigures(
            epoch: Epoch(12),
            leaseEnd: instant(100),
            lastGoodRound: instant(92),
            lastGrant: .distantPast,
            heard: HostSet(HostIndex(2)),
            members: members
        )
        let record = record(.selfFence(.leaseExpired, figures))
        #expect(record.level == .critical)
        #expect(record.kind == .selfFence)
        #expect(
            record.message
                == "this host stops itself: its lease ended: neither the statefile nor other hosts renewed it;"
                + " view 12, lease ended 0 s ago, last good statefile access 8 s ago, last peer renewal never,"
                + " grace G ="
                + " 8 s, heard: lab3, members: lab1, lab3"
        )
        #expect(record.fields == ["HOST": "lab1", "EPOCH": "12", "REASON": "lease-expired"])
    }

    @Test func onlyAnArmedHostIsReportedThatItIsFencedForALostStatefile() {
        let lost = Announcement.storageLost(lastGoodRound: instant(95))
        var status = freshStatus()
        let disarmed = record(lost, status: status)
        #expect(disarmed.level == .warning)
        #expect(disarmed.message.contains("not fenced for it"))
        status.watchdog = .seconds(4)
        let armed = record(lost, status: status)
        #expect(armed.level == .error)
        #expect(armed.message.contains("this host fences itself when the lease ends"))
    }

    @Test func aViewReportsMembersMasterAndWhoIsLeftOut() {
        var view = View(epoch: Epoch(7), state: .active)
        view.master = HostIndex(0)
        for row in 0..<2 {
            view.entries[HostIndex(row)] = ViewEntry(
                number: IncarnationNumber(1),
                standing: .member,
                reason: nil,
                removedIn: .zero
            )
        }
        view.entries[HostIndex(2)] = ViewEntry(
            number: IncarnationNumber(4),
            standing: .removed,
            reason: .silent,
            removedIn: Epoch(7)
        )
        let record = record(.viewAdopted(view))
        #expect(
            record.message
                == "view 7 adopted (active): members lab1, lab2, master lab1; left out and not certified"
                + " dead yet: lab3"
                + ", incarnation 4 (silent, since view 7)"
        )
        #expect(record.fields["LIVESET"] == "lab1, lab2, lab3")
        #expect(record.fields["EPOCH"] == "7")
    }

    @Test func aCertificateReportsClauseAndHowLongWasWaited() {
        let certificate = DeathCertificate(
            host: HostIndex(2),
            number: IncarnationNumber(4),
            clause: .leaseExpiry,
            issuedAt: instant(100),
            evidenceFrom: instant(78.5),
            bound: .seconds(21),
            removedIn: Epoch(7)
        )
        let record = record(.certified(certificate))
        #expect(
            record.message
                == "lab3 (incarnation 4), left out by view 7, is certified dead: no sign of life and"
                + " no lease renewal for"
                + " 21.5 s, D = 21 s [DEAD-1]"
        )
        #expect(record.fields["PEER"] == "lab3")
        #expect(record.fields["REASON"] == "DEAD-1")
    }

    @Test func aHostThatLeavesIsNotCalledDead() {
        let (host, number) = (HostIndex(2), IncarnationNumber(4))
        var view = View(epoch: Epoch(7), state: .active)
        view.entries[host] = ViewEntry(number: number, standing: .removed, reason: .left, removedIn: Epoch(7))
        let certificate = DeathCertificate(
            host: host,
            number: number,
            clause: .tombstone,
            issuedAt: instant(100),
            evidenceFrom: instant(100),
            bound: .zero,
            removedIn: Epoch(7)
        )
        #expect(record(.viewAdopted(view)).message.contains("leaving: lab3"))
        #expect(!record(.certified(certificate)).message.contains("dead"))
    }

    @Test func aProposalToRemoveReportsWhyAndWhatWasSeen() {
        let record = record(.proposing(Epoch(8), host: HostIndex(2), reason: .silent), status: freshStatus())
        #expect(record.level == .warning)
        #expect(record.message.hasPrefix("this host proposes view 8 without lab3: nobody hears it"))
        #expect(record.message.contains("last heartbeat never, slot last changed never; Tn = 5 s, Ts = 3 s"))
    }

    @Test func lostStorageReportsAgeLimitAndConsequence() {
        let record = record(.storageLost(lastGoodRound: instant(97)))
        #expect(record.level == .error)
        #expect(record.message.contains("last good statefile access 3 s ago (Ts = 3 s, grace G = 8 s)"))
    }

    @Test func underXAPITheAdviceNamesXE() {
        var context = AnnouncementContext(
            hosts: hosts,
            own: HostIndex(0),
            now: instant(100),
            timing: Timing(.standard)
        )
        let announcement = Announcement.waitingToJoin(.poolDisabled, HostSet())
        #expect(EventRecord(announcement, in: context).message.contains("'holdfast pool ha-enable'"))
        context.isUnderXAPI = true
        #expect(EventRecord(announcement, in: context).message.contains("'xe pool-ha-enable'"))
    }

    @Test func noStatefileIsReportedInPlainWords() {
        let record = record(.waitingToJoin(.noStatefile, HostSet()))
        #expect(
            record.message
                == "The host has not read the statefile yet."
        )
        #expect(record.fields["REASON"] == "no-statefile")
    }

    @Test func everyAnnouncementHasOneLine() {
        let certificate = DeathCertificate(
            host: HostIndex(1),
            number: IncarnationNumber(1),
            clause: .tombstone,
            issuedAt: instant(1),
            evidenceFrom: instant(1),
            bound: .zero,
            removedIn: Epoch(1)
        )
        var all: [Announcement] = [
            .started(IncarnationNumber(3), resumed: true), .started(IncarnationNumber(3), resumed: false),
            .phaseChanged(from: .joining, to: .member), .viewAdopted(.zero),
            .proposing(Epoch(2), host: nil, reason: nil),
            .proposing(Epoch(2), host: HostIndex(1), reason: nil),
            .ballotLost(Epoch(2)), .certified(certificate),
            .peerUnheard(HostIndex(1), lastHeard: instant(95)),
            .peerHeard(HostIndex(1)), .peerSlotStale(HostIndex(1), lastChange: .distantPast),
            .peerSlotFresh(HostIndex(63)), .storageBack, .livingOnVouches, .livingOnAllLost,
            .livingOnMajority(HostSet(HostIndex(1)), until: instant(185)),
            .holdChanged(true),
            .holdChanged(false), .netOKChanged(true), .netOKChanged(false),
            .mastershipChanged(acting: true, Epoch(3)), .mastershipChanged(acting: false, Epoch(3)),
            .readBackMismatch(.notKept), .readBackMismatch(.divided(HostSet(HostIndex(1)))),
            .readBackMismatch(.wentBack(found: 5, expected: 9)), .readBackMismatch(.otherWriter(.none)),
            .watchdogRefused(readBack: .seconds(60)),
        ]
        all += JoinObstacle.allCases.map { .waitingToJoin($0, HostSet(HostIndex(1))) }
        all += RemovalReason.allCases.map { .proposing(Epoch(2), host: HostIndex(1), reason: $0) }
        for announcement in all {
            let record = record(announcement, status: freshStatus())
            #expect(!record.message.isEmpty)
            #expect(!record.message.contains("\n"))
            #expect(record.fields["HOST"] == "lab1")
        }
    }

    @Test func messageIdsAreDistinctAndWellFormed() {
        let ids = EventKind.allCases.map(\.messageID)
        #expect(Set(ids).count == ids.count)
        for id in ids { #expect(id.count == 32 && id.allSatisfy(\.isHexDigit)) }
        // A stable id that changed would break every stored query: this one stands for all.
        #expect(Set(EventKind.allCases.map(\.rawValue)).count == ids.count)
    }
}
