import CLinux

/// A parameter of a kernel module as it was found.
package struct ModuleParameter: Hashable, Sendable {
    package let module: String
    package let name: String
    package let value: String
    /// Where the value was found: a file, or the kernel's log.
    package let source: String
}

/// Finds the parameters with which a kernel module was loaded.
///
/// Many drivers, including softdog, do not show them in sysfs. Some write them to the kernel's log when they
/// load. The fallbacks are the kernel's command line and modprobe's configuration.
struct ModuleParameters: Sendable {
    /// A prefix for every path, for tests.
    var root = ""

    /// The parameter from the most reliable source; nil if no source has it.
    func parameter(_ name: String, of module: String) -> ModuleParameter? {
        func found(_ value: String?, _ source: String) -> ModuleParameter? {
            value.map { ModuleParameter(module: module, name: name, value: $0, source: source) }
        }
        let file = "/sys/module/\(module)/parameters/\(name)"
        if let present = found(SmallFile.firstLine(of: root + file), file) { return present }
        if let reported = reportedInLog(name, module) { return found(reported, "the kernel's log") }
        let line = SmallFile.firstLine(of: root + "/proc/cmdline") ?? ""
        let booted = ModuleParameters.value(of: "\(module).\(name)", in: line.split(separator: " "))
        if let booted { return found(booted, "/proc/cmdline") }
        return configured(name, module)
    }

    /// The value in `name=value`; the last one counts.
    private static func value(of name: String, in words: [Substring]) -> String? {
        words.last { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }

    // MARK: modprobe

    private static let directories = [
        "/etc/modprobe.d", "/run/modprobe.d", "/usr/lib/modprobe.d", "/lib/modprobe.d",
    ]

    private func configured(_ name: String, _ module: String) -> ModuleParameter? {
        for directory in ModuleParameters.directories {
            let files = ((try? Directory.names(in: root + directory)) ?? []).filter { $0.hasSuffix(".conf") }
            for file in files.sorted() {
                let path = directory + "/" + file
                let text =
                    (try? SmallFile.read(root + path)).map { String(decoding: $0, as: UTF8.self) } ?? ""
                for line in text.split(separator: "\n") {
                    let words = line.split { $0 == " " || $0 == "\t" }
                    guard words.first == "options", words.dropFirst().first == Substring(module),
                        let value = ModuleParameters.value(of: name, in: words)
                    else { continue }
                    return ModuleParameter(module: module, name: name, value: value, source: path)
                }
            }
        }
        return nil
    }

    // MARK: the kernel's log

    /// As in `softdog: initialized. soft_noboot=0 soft_margin=60 sec`; the newest line counts.
    private func reportedInLog(_ name: String, _ module: String) -> String? {
        var newest: String?
        for line in kernelLog().split(separator: "\n") {
            // A record is `priority,sequence,time,flags;text`.
            guard let mark = line.firstIndex(of: ";") else { continue }
            let text = line[line.index(after: mark)...]
            guard text.hasPrefix(module + ": ") else { continue }
            newest = ModuleParameters.value(of: name, in: text.split(separator: " ")) ?? newest
        }
        return newest
    }

    /// All records that the kernel still has; empty if this process may not read them.
    private func kernelLog() -> String {
        guard let log = try? Descriptor.open(root + "/dev/kmsg", [.read, .nonblocking]) else { return "" }
        var content: [UInt8] = []
        var record = [UInt8](repeating: 0, count: 8192)
        while content.count < 1 << 25 {
            let got = unsafe record.withUnsafeMutableBytes { room in
                // At most the array is written.
                unsafe hf_read(log.number, room.baseAddress, room.count)
            }
            // EPIPE means that records were overwritten. Reading continues after them.
            if got == -32 { continue }
            guard got > 0 else { break }
            content += record.prefix(got)
        }
        return String(decoding: content, as: UTF8.self)
    }
}
