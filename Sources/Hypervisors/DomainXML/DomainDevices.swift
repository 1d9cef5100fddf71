/// Collects what a domain's devices need from the host.
struct DomainDevices {
    private(set) var ties: [String] = []
    private(set) var disks: [String] = []
    private(set) var networks: [String] = []

    /// The attributes of a device's source that name a host resource.
    private static let diskSources = ["file", "dev", "dir"]
    private static let networkSources = ["bridge", "network", "dev"]

    /// An element opens at `place`.
    mutating func meet(_ place: [String], _ attributes: [String: String]) {
        guard place.count >= 3, place[0] == "domain", place[1] == "devices" else { return }
        switch (place.count, place[2], place.last) {
        case (3, "hostdev", _): ties.append("hostdev of type \(attributes["type"] ?? "unknown")")
        case (4, "disk", "source"):
            // An optional disk is not a requirement.
            guard attributes["startupPolicy"].map({ $0 == "mandatory" }) ?? true else { return }
            disks += DomainDevices.diskSources.compactMap { attributes[$0] }.prefix(1)
        case (4, "interface", "source"):
            networks += DomainDevices.networkSources.compactMap { attributes[$0] }.prefix(1)
        default: break
        }
    }
}
