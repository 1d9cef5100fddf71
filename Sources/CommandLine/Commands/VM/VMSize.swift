import ArgumentParser
import ManagerAPI

/// An amount of memory on the command line: `512`, `512MiB`, `4GiB`.
struct MemorySize: ExpressibleByArgument {
    let mebibytes: Int

    init?(argument: String) {
        guard let mebibytes = SettingKind.mebibytes.parse(argument) else { return nil }
        self.mebibytes = mebibytes
    }
}
