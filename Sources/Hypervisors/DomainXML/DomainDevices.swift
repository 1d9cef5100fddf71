/// What a domain's devices want of its host, gathered element by element.
struct DomainDevices {
    private(set) var ties: [String] = []
    private(set) var disks: [String] = []
    private(set) var networks: [String] = []

    /// Where a device's source names what it wants of the host.
    private static let diskSources = ["file", "dev", "dir"]
    private static let networkSources = ["bridge", "network", "dev"]

    /// An element opens at `place`.
    mutating func meet(_ place: [String], _ attributes: [String: String]) {
        guard place.count >= 3, place[0] == "domain", place[1] == "devices" else { return }
        switch (place.count, place[2], place.last) {
        case (3, "hostdev", _): ties.append("hostdev of type \(attributes["type"] ?? "unknown")")
        case (4, "disk", "source"):
            // One that libvirt may leave out is missed by nobody.
            guard attributes["startupPolicy"].map({ $0 == "mandatory" }) ?? true else { return }
            disks += DomainDevices.diskSources.compactMap { attributes[$0] }.prefix(1)
        case (4, "interface", "source"):
            networks += DomainDevices.networkSources.compactMap { attributes[$0] }.prefix(1)
        default: break
        }
    }
}
