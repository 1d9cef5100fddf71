package import CephAccess

/// A statefile in a Ceph pool: `rados://pool[/namespace]/name[?user=&conf=]`.
package struct RADOSAddress: Hashable, Sendable, CustomStringConvertible {
    package let pool: String
    /// Empty for the pool's default namespace.
    package let namespace: String
    /// The name of the first object.
    package let name: String
    private(set) var user = CephLogin.usualUser
    private(set) var configuration = RADOSAddress.usualConfiguration

    private static let usualConfiguration = "/etc/ceph/ceph.conf"

    package var login: CephLogin { CephLogin(user: user, configuration: configuration) }

    /// Reads what follows `rados://`.
    init(afterScheme text: Substring) throws(StatefileAddressError) {
        let place = text.prefix { $0 != "?" }
        let parts = place.split(separator: "/", omittingEmptySubsequences: false)
        guard (2...3).contains(parts.count), parts.allSatisfy(Self.isName) else { throw .noObject }
        pool = String(parts[0])
        namespace = parts.count == 3 ? String(parts[1]) : ""
        name = String(parts[parts.count - 1])
        for option in text[place.endIndex...].dropFirst().split(separator: "&") {
            let key = option.prefix { $0 != "=" }
            let value = option[key.endIndex...].dropFirst()
            switch key {
            case "user":
                guard Self.isName(value), !value.hasPrefix("client.") else {
                    throw .badOption(
                        name: "user",
                        value: "\(value)",
                        allowed: "a cephx user without 'client.'"
                    )
                }
                user = String(value)
            case "conf":
                guard value.hasPrefix("/"), value.split(separator: "/").allSatisfy(Self.isName) else {
                    throw .badOption(
                        name: "conf",
                        value: "\(value)",
                        allowed: "the absolute path of ceph.conf"
                    )
                }
                configuration = String(value)
            default: throw .unknownCephOption(String(key))
            }
        }
    }

    private static func isName(_ text: Substring) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-+".contains($0)) }
    }

    /// The address, without options that have their usual value.
    package var description: String {
        var options: [String] = []
        if user != CephLogin.usualUser { options.append("user=\(user)") }
        if configuration != Self.usualConfiguration { options.append("conf=\(configuration)") }
        let place = [pool, namespace, name].filter { !$0.isEmpty }.joined(separator: "/")
        return "rados://" + place + (options.isEmpty ? "" : "?" + options.joined(separator: "&"))
    }
}
