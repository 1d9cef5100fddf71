/// The actual state of the world, regardless of what its hosts believe.
extension World {
    /// Whether the host has power, booting or up: what a fence agent would see.
    package func hasPower(_ host: Int) -> Bool { hosts[host].hasPower }
}
