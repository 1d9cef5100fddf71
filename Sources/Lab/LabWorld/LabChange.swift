/// A change of the running pool, made with an operator's commands.
///
/// Hosts count from 1.
package enum LabChange: Codable, Equatable, Sendable {
    /// A setting of the pool, as KEY=VALUE.
    case set(String)
    case rotateKey
    /// The host's first heartbeat address becomes its spare one, or its usual one again.
    case address(host: Int, isSpare: Bool)
    case remove(host: Int)
    /// A new machine joins under the name of a host that was removed.
    case add(host: Int)
    /// A new machine takes the place of the host.
    case replace(host: Int)

    package var sentence: String {
        switch self {
        case .set(let setting): "\(setting) is set"
        case .rotateKey: "the key is rotated"
        case .address(let host, let isSpare): "lab\(host) moves to its \(isSpare ? "spare" : "usual") address"
        case .remove(let host): "lab\(host) is removed"
        case .add(let host): "lab\(host) is added"
        case .replace(let host): "lab\(host) is replaced"
        }
    }
}
