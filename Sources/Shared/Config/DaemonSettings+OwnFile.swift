import LinuxPlatform
import PoolModel

extension DaemonSettings {
    /// Whether a run of the daemon in this boot holds an incarnation number.
    package var holdsNumber: Bool {
        let former = try? IncarnationFile(directory: paths.stateDirectory).read()
        return former?.mark == .held && former?.boot == BootID(readingFrom: host.bootIDFile)
    }
}
