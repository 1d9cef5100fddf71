import ManagerAPI

extension HostFitness {
    /// Says that `host` has another value for one of the VM's secrets than the VM's home.
    func secretWarning(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        guard let secrets = vm.needs?.secrets, let home = vm.ownership.home?.host else { return nil }
        let other = secrets.first { name in
            let digests = [host, home].compactMap { digest(of: name, on: $0)?.split(separator: " ") }
            // Digests under different keys say nothing. That happens while the pool's key is rotated.
            return digests.count == 2 && digests[0].first == digests[1].first && digests[0] != digests[1]
        }
        return other.map { .otherSecret(secret: $0) }
    }

    /// The VM's secrets that are private on one of `hosts`, so that their values cannot be compared.
    func privateSecrets(of vm: VMEntry, on hosts: [Int]) -> [String] {
        (vm.needs?.secrets ?? []).filter { name in hosts.contains { digest(of: name, on: $0) == "" } }
    }

    private func digest(of secret: String, on host: Int) -> String? {
        inspections.indices.contains(host) ? inspections[host]?.secrets?[secret] : nil
    }
}
