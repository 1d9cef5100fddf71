import LinuxPlatform
import PoolModel

extension StatefileSource {
    /// Creates an unopened device for this source.
    ///
    /// Throws if a local prerequisite, such as the CHAP secrets file, is missing.
    package func device(for use: StatefileUse) throws(StatefileError) -> TransportDevice {
        switch address {
        case .path(let path):
            var device = BlockDevice(path: path, access: use.access, createByteCount: use.createByteCount)
            device.lateWriteWait = lateWriteWait(device.facts)
            return TransportDevice(device)
        case .iscsi(let address):
            return TransportDevice(
                ISCSIDevice(
                    address: address,
                    login: try login(for: use.purpose, user: address.user),
                    access: use.access,
                    timeout: use.timeout
                )
            )
        case .nfs(let address):
            return TransportDevice(
                NFSDevice(address, use, hostName: hostName, row: hostRow, stateDirectory: stateDirectory)
            )
        case .rados(let address):
            return TransportDevice(RADOSDevice(address, use, host: hostRow.map { "\($0)" } ?? hostName))
        }
    }

    /// The iSCSI login; sessions of the daemon and the manager take over those of their former runs.
    private func login(for purpose: StatefileUse.Purpose, user: String?) throws(StatefileError) -> ISCSILogin
    {
        let lasting: UInt16?
        switch purpose {
        case .rounds, .records: lasting = purpose.rawValue
        case .tool: lasting = nil
        }
        let name = InitiatorName.find(configured: initiatorName, hostName: hostName)
        do throws(CHAPFileError) {
            let secrets = try chapFile.map { path throws(CHAPFileError) in
                try CHAPSecrets(contentsOf: path, urlUser: user)
            }
            if let user, secrets == nil {
                throw CHAPFileError(
                    path: "(statefile.chap-file)",
                    problem: "is not given, and the address names the CHAP user \(user)"
                )
            }
            return ISCSILogin(initiatorName: name, secrets: secrets, purpose: lasting)
        } catch {
            throw .transport(error)
        }
    }
}

extension StatefileSource {
    /// Why this path on Ceph must not hold a statefile, and what to use instead; nil for any other place.
    package var cephObstacle: String? { address.path.flatMap { BlockStack().cephObstacle(to: $0) } }

    /// Why this host could not use a statefile that is made here; nil if it could.
    ///
    /// If the file does not exist yet, its directory is enough. It writes nothing, and may hang.
    package func obstacleToFormatting() -> String? {
        if let cephObstacle { return cephObstacle }
        do throws(StatefileError) {
            var device = try device(for: StatefileUse(.readWrite, .tool))
            _ = try device.open(until: ToolTimeouts.deadline)
            return nil
        } catch {
            guard case .cannotOpen(let cause) = error, cause.code == 2 else { return error.description }
            if case .nfs = address { return nil }
            if case .rados = address { return nil }
            let directory = (address.path ?? "").split(separator: "/").dropLast().joined(separator: "/")
            return address.path != nil && SmallFile.exists("/" + directory) ? nil : error.description
        }
    }
}
