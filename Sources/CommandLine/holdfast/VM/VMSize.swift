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

/// A delay or grace on the command line, in whole seconds: `30`, `30s`, `2min`.
struct StartDelay: ExpressibleByArgument {
    let seconds: Int
    /// The value of `on-guest-storage-loss`: a time above zero, or 0 for "wait".
    static func storageLoss(_ text: String) -> Int? {
        text == "wait" ? 0 : StartDelay(argument: text).flatMap { $0.seconds > 0 ? $0.seconds : nil }
    }

    init?(argument: String) {
        let digits = argument.prefix { $0.isASCII && $0.isNumber }
        let unit = argument.dropFirst(digits.count).filter { $0 != " " }
        guard let count = Int(digits), count <= 86_400 else { return nil }
        switch unit {
        case "", "s": seconds = count
        case "min": seconds = count * 60
        default: return nil
        }
    }
}
