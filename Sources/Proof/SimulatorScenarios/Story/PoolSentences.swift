import PoolModel
import Simulator

/// The sentences for changes of a created pool, for its portals, and for its operator.
enum PoolSentences {
    static let all =
        changes + statefileFaults + [portal("cut", isCut: true), portal("plug", isCut: false), lookAfter]

    private static let changes: [Sentence<Act>] = [
        Sentence(
            "add a host",
            read: { _ in .changePool(HostSet(), .add) },
            write: { if case .changePool(_, .add) = $0 { [] } else { nil } }
        ),
        Sentence(
            "replace {host}",
            read: { .changePool(HostSet(), .replace($0.host(0))) },
            write: { if case .changePool(_, .replace(let host)) = $0 { [.host(host)] } else { nil } }
        ),
        change("remove {host}", { .remove($0.host(1)) }) {
            if case .remove(let host) = $0 { [.host(host)] } else { nil }
        },
        change("change the address of {host}", { .moveAddress($0.host(1)) }) {
            if case .moveAddress(let host) = $0 { [.host(host)] } else { nil }
        },
        change("change the profile to {profile}", { .profile($0.value(1, Words.profile)) }) {
            if case .profile(let choice) = $0 { [.phrase(Words.profile.phrase(for: choice))] } else { nil }
        },
        change("change the majority lease to {span}", { .majorityLease($0.span(1)) }) {
            if case .majorityLease(let span) = $0 { [.span(span)] } else { nil }
        },
        change("rotate the key", { _ in .rotateKey }) { $0 == .rotateKey ? [] : nil },
        change("rotate its host key", { _ in .rotateHostKey }) { $0 == .rotateHostKey ? [] : nil },
    ]

    private static let statefileFaults = StatefileFault.allCases.map { fault in
        Sentence<Act>(
            fault.rawValue,
            read: { _ in .statefile(fault) },
            write: { $0 == .statefile(fault) ? [] : nil }
        )
    }

    private static func change(
        _ template: String,
        _ read: @escaping @Sendable (Fields) -> PoolRequest,
        _ write: @escaping @Sendable (PoolRequest) -> [Field]?
    ) -> Sentence<Act> {
        Sentence(
            "ask {hosts} to " + template,
            read: { .changePool($0.hosts(0), read($0)) },
            write: {
                guard case .changePool(let hosts, let request) = $0 else { return nil }
                return write(request).map { [.hosts(hosts)] + $0 }
            }
        )
    }

    private static func portal(_ verb: String, isCut: Bool) -> Sentence<Act> {
        Sentence(
            verb + " portal {portal} of {hosts}",
            read: { .portal($0.number(0), isCut: isCut, $0.hosts(1)) },
            write: {
                guard case .portal(let number, isCut, let hosts) = $0 else { return nil }
                return [.number(UInt64(number)), .hosts(hosts)]
            }
        )
    }

    private static let lookAfter = Sentence<Act>(
        "look after the pool for {span}",
        read: { .lookAfter($0.span(0)) },
        write: { if case .lookAfter(let length) = $0 { [.span(length)] } else { nil } }
    )
}
